package relay

import (
	"context"
	"reflect"
	"time"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const schemaCheckEvery = 5 * time.Minute

// checkSchema runs the full schema check at the start, after a table change and periodically. It only reports;
// blocking findings trip the database's circuit breaker through checkDatabase.
func (o *Opened) checkSchema(ctx context.Context) {
	for o.database.waitHealthy(ctx) == nil {
		found, err := o.doctor.Examine(ctx)
		switch {
		case err == nil:
			o.events.Examined(found.Findings)
		case ctx.Err() == nil:
			o.events.Warned("check the schema", err)
		}
		select {
		case <-time.After(Jittered(schemaCheckEvery)):
		case <-o.tableChanged:
		case <-ctx.Done():
		}
	}
}

// checkAndSignal returns the check that a changed table must pass before the next claim.
func checkAndSignal(doctor *schema.Doctor, passed chan<- struct{}) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := doctor.Check(ctx); err != nil {
			return err
		}
		select {
		case passed <- struct{}{}:
		default: // A signal is pending.
		}
		return nil
	}
}

func newDoctor(s settings.Settings, db *outbox.DB, m outbox.Mapping) *schema.Doctor {
	table := outbox.Table{Schema: s.Table.Schema, Name: s.Table.Name}
	use := schema.Use{Order: orderOf(s), Retention: retentionOf(s.Retention), Pooling: outbox.Pooling(s.Database.Pooling), Preset: unmodifiedPreset(s, m)}
	return schema.New(db, table, m, use)
}

// unmodifiedPreset returns the name of the preset if m overrides nothing of it, else "".
func unmodifiedPreset(s settings.Settings, m outbox.Mapping) string {
	preset, _ := outbox.Preset(string(s.Mapping.Preset))
	if m.Priority == "" {
		preset.Priority = ""
	}
	if !reflect.DeepEqual(m, preset) {
		return ""
	}
	return string(s.Mapping.Preset)
}
