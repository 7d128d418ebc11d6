-- Only if two of the relays' own tables have the same name: reads the time of the outbox's newest
-- record in one of them, or NULL. Records are found by the outbox's OID or, if none has that, by
-- its name, because restoring a dump gives the outbox another OID.
/* relayfleet:own_table_use */
SELECT COALESCE(
    {{- if .IsJournal}}
    (SELECT max((SELECT t.written_at FROM {{.OwnTable}} AS t WHERE t.outbox = to_regclass({{.TableName}}) AND t.shard = s.shard
                 ORDER BY t.generation DESC LIMIT 1))
     FROM generate_series(0::int8, {{.LastShard}}) AS s (shard))
    {{- else}}
    (SELECT max(t.{{.WrittenAt}}) FROM {{.OwnTable}} AS t WHERE t.outbox = to_regclass({{.TableName}}))
    {{- end}}
    {{- if .HasOutboxName}},
    (SELECT max(t.{{.WrittenAt}}) FROM {{.OwnTable}} AS t WHERE t.outbox_name = {{.TableName}})
    {{- end}}) AS used_at;
