package rows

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

// textID reads one id as text, whatever its type is.
type textID string

// ScanInt64 implements pgtype.Int64Scanner.
func (k *textID) ScanInt64(v pgtype.Int8) error {
	*k = textID(strconv.FormatInt(v.Int64, 10))
	return nil
}

// ScanUUID implements pgtype.UUIDScanner.
func (k *textID) ScanUUID(v pgtype.UUID) error {
	*k = textID(v.String())
	return nil
}

// ScanText implements pgtype.TextScanner.
func (k *textID) ScanText(v pgtype.Text) error {
	*k = textID(v.String)
	return nil
}

var (
	_ pgtype.Int64Scanner = (*textID)(nil)
	_ pgtype.UUIDScanner  = (*textID)(nil)
	_ pgtype.TextScanner  = (*textID)(nil)
	_ fmt.Stringer        = textID("")
)

func (k textID) String() string { return string(k) }
