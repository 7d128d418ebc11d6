package fleet

import (
	"cmp"
	"fmt"
	"net"
	"strconv"

	"github.com/relayfleet/relayfleet/api/v1beta1"
)

// Identity names a fleet's table, database and topic, for display.
type Identity struct {
	Table    string `json:"table,omitempty"`
	Database string `json:"database,omitempty"`
	Topic    string `json:"topic,omitempty"`
	// Version is that of the relays, or empty until they have reported.
	Version string `json:"version,omitempty"`
}

func identityOf(relay *v1beta1.OutboxRelay) Identity {
	spec := &relay.Spec
	if spec.Table == "" && spec.TableRef == nil { // The stored resource cannot be decoded.
		return Identity{}
	}
	table, database := spec.EffectiveTable(), "the URI in Secret "+spec.Database.URIFrom.SecretKeyRef.Name
	if d := spec.Database; d.Host != "" {
		database = fmt.Sprintf("%s/%s", net.JoinHostPort(d.Host, strconv.Itoa(int(cmp.Or(d.Port, 5432)))), d.Name)
	}
	return Identity{
		Table:    table.Schema + "." + table.Name,
		Database: database,
		Topic:    cmp.Or(spec.EffectiveTopic(), "named by each row"),
		Version:  relay.Status.Version,
	}
}
