package settings

// Shards is the number of shards of a table, and so the most relays that can work on it.
const Shards = 32

// ByShard says whether relays claim shards instead of rows: the table has no status column.
func (m Mapping) ByShard() bool {
	return m.Preset == PresetQueue || m.Columns.Status != nil && *m.Columns.Status == ""
}

// ByShard is Mapping.ByShard.
func (m TableMapping) ByShard() bool { return m.Status == "" }

// RecordsFailed says whether the table can mark an event as FAILED.
func (m TableMapping) RecordsFailed() bool { return m.Failed != "" || m.ByShard() }

// withoutClaims replaces a preset's claim columns with those of preset Queue.
func (m TableMapping) withoutClaims() TableMapping {
	queue := presets[PresetQueue]
	queue.ID, queue.EventID, queue.Sequence, queue.Topic, queue.TopicTemplate = m.ID, m.EventID, m.Sequence, m.Topic, m.TopicTemplate
	queue.Key, queue.Payload, queue.Headers = m.Key, m.Payload, m.Headers
	return queue
}

const useRows = "use a preset with a status column, such as Relayfleet"

// shards checks what a table without a status column excludes.
func (p *problems) shards(s Settings, m TableMapping) {
	p.check(s.Database.Pooling != PoolingTransaction, "database.pooling",
		"Transaction cannot hold the session locks of claims by shard: connect directly or through a pooler in session mode, or "+useRows)
	p.check(m.Status == "", "mapping.columns.status", "is not used with preset Queue: remove it, or "+useRows)
	p.check(s.Mapping.hasRisingColumn(), "mapping.columns.sequence", "is required: claims by shard need a number that rises with every insert")
}

func (p *problems) noClaimColumns(m TableMapping) {
	p.check(m.Generation+m.ClaimToken+m.LeaseUntil == "", "mapping.columns",
		"generation, claimToken and leaseUntil are not used with claims by shard: remove them, or "+useRows)
	p.check(m.Ready+m.InProgress+m.Sent+m.Failed == "", "mapping.statuses", "are not used with claims by shard: remove them")
}
