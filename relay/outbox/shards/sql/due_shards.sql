-- Returns for each shard whether it has a retry that is due before the next survey (within 6 s),
-- whether that retry is due already, and the due time at which the shard's next scan may start.
-- That time is at least two seconds in the past, so that the scan still finds the rows of a replay
-- that has not committed yet. search_retries.sql finds any row that is due before that time.
/* relayfleet:due_shards */
SELECT s.shard, d.due IS NOT NULL AS has_retry, (d.due <= statement_timestamp()) IS TRUE AS is_due,
       NULLIF(GREATEST(LEAST(d.due::timestamptz, statement_timestamp() - interval '2 s'), 'epoch'), 'epoch') AS due_from
FROM generate_series(0::int8, {{.LastShard}}) AS s (shard)
LEFT JOIN LATERAL (
        SELECT o.{{.NextAttemptAt}} AS due
        FROM {{.Table}} AS o
        WHERE {{template "isDelayed" .}}
          AND {{.Shard}} = ANY (ARRAY[s.shard])
          AND o.{{.NextAttemptAt}} BETWEEN {{template "dueFrom" .}} AND statement_timestamp() + interval '6 s'
          AND o.{{.Order}} <> ALL (@pending_removal::int8[])
        ORDER BY {{.Shard}}, o.{{.NextAttemptAt}} LIMIT 1
) AS d ON true;
