package sqlstore

import (
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5/pgtype"
)

// idType is the type of the primary key. Ids are strings in Go and are sent in their own type.
type idType int

const (
	textIDs idType = iota
	numericIDs
	uuidIDs
)

func idTypeOf(formatted string) idType {
	switch formatted {
	case "bigint", "integer":
		return numericIDs
	case "uuid":
		return uuidIDs
	}
	return textIDs
}

// array is the parameter for some ids. They came from the database by textID.Scan,
// so they can be parsed.
func (k idType) array(ids []string) any {
	switch k {
	case numericIDs:
		numbers := make([]int64, len(ids))
		for i, id := range ids {
			numbers[i], _ = strconv.ParseInt(id, 10, 64)
		}
		return numbers
	case uuidIDs:
		uuids := make([]pgtype.UUID, len(ids))
		for i, id := range ids {
			_ = uuids[i].Scan(id)
		}
		return uuids
	case textIDs:
	}
	return ids
}

// TextID reads one id as text, whatever its type is.
type TextID string

// ScanInt64 implements pgtype.Int64Scanner.
func (k *TextID) ScanInt64(v pgtype.Int8) error {
	*k = TextID(strconv.FormatInt(v.Int64, 10))
	return nil
}

// ScanUUID implements pgtype.UUIDScanner.
func (k *TextID) ScanUUID(v pgtype.UUID) error {
	*k = TextID(v.String())
	return nil
}

// ScanText implements pgtype.TextScanner.
func (k *TextID) ScanText(v pgtype.Text) error {
	*k = TextID(v.String)
	return nil
}

var (
	_ pgtype.Int64Scanner = (*TextID)(nil)
	_ pgtype.UUIDScanner  = (*TextID)(nil)
	_ pgtype.TextScanner  = (*TextID)(nil)
	_ fmt.Stringer        = TextID("")
)

func (k TextID) String() string { return string(k) }
