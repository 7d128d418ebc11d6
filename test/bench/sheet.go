package main

import (
	"fmt"
	"slices"
	"strings"
)

// sheet is a table that is printed in Markdown.
type sheet struct {
	Title   string     `json:"title"`
	Columns []string   `json:"columns"`
	Rows    [][]string `json:"rows"`
}

func newSheet(title string, columns ...string) sheet { return sheet{Title: title, Columns: columns} }

// add appends a row. Fractions get three significant digits, or all before the point.
func (s *sheet) add(cells ...any) {
	row := make([]string, len(cells))
	for i, cell := range cells {
		switch figure, isFraction := cell.(float64); {
		case !isFraction:
			row[i] = fmt.Sprint(cell)
		case figure < 10:
			row[i] = fmt.Sprintf("%.2f", figure)
		case figure < 100:
			row[i] = fmt.Sprintf("%.1f", figure)
		default:
			row[i] = fmt.Sprintf("%.0f", figure)
		}
	}
	s.Rows = append(s.Rows, row)
}

func (s sheet) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "### %s\n\n", s.Title)
	for _, row := range append([][]string{s.Columns, slices.Repeat([]string{"---"}, len(s.Columns))}, s.Rows...) {
		fmt.Fprintf(&text, "| %s |\n", strings.Join(row, " | "))
	}
	return text.String()
}

// keep saves a sheet for the report, unless it is empty.
func (b *bench) keep(s sheet) {
	if len(s.Rows) > 0 {
		b.table.Sheets = append(b.table.Sheets, s)
	}
}
