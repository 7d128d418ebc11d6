-- Measures the backlog with bounded work: a count at its limit means "or more". Each shard is
-- scanned from the position that claims or the survey have reached. A shard's age is that of its
-- first row with a usable creation time.
-- A blocked row keeps the due time 'infinity' until it is claimed. Such rows count as eligible if
-- no retry and no FAILED row is left to block them, as after a replay.
-- The columns undated and unsent list the numbers of the rows that were read, so that the relay can
-- tell how long it has seen them wait.
/* relayfleet:backlog */
WITH heads AS MATERIALIZED (
    SELECT s.shard, h.number AS first, s.last
    FROM (SELECT n AS shard, (@firsts::int8[])[n + 1] AS first, 9223372036854775807 AS last FROM generate_series(0::int8, {{.LastShard}}) AS n) AS s
    CROSS JOIN LATERAL (
        SELECT o.{{.Order}}::int8 AS number
        {{template "fromQueuedRows" .}} LIMIT 1) AS h
), oldest AS MATERIALIZED (
    {{- if .HasCreated}}
    SELECT min(c.created) AS created FROM heads AS s CROSS JOIN LATERAL (
        SELECT q.created FROM (
        SELECT {{.CreatedOrNull}} AS created
        {{template "fromQueuedRows" .}} LIMIT 1000) AS q
        WHERE q.created <= statement_timestamp() LIMIT 1) AS c
    {{- else}}
    SELECT NULL::timestamptz AS created
    {{- end}}
), queued AS MATERIALIZED (
    SELECT q.number FROM heads AS s CROSS JOIN LATERAL (
        SELECT o.{{.Order}}::int8 AS number
        {{template "fromQueuedRows" .}} LIMIT {{.BacklogCap}}) AS q
    LIMIT {{.BacklogCap}}
), due AS MATERIALIZED (
    SELECT s.shard, d.since, d.created, d.number FROM generate_series(0::int8, {{.LastShard}}) AS s (shard) CROSS JOIN LATERAL (
        SELECT o.{{.NextAttemptAt}} AS since, {{.CreatedOrNull}} AS created, o.{{.Order}}::int8 AS number
        {{template "fromDueRows" .}} LIMIT {{.BacklogCap}}) AS d
    LIMIT {{.BacklogCap}}
), delayed AS MATERIALIZED (
    {{template "allDelayedRows" .}}
    LIMIT {{.BacklogCap}}
), marked AS MATERIALIZED (
    SELECT FROM ({{template "allBlockedRows" .}}) AS b
    LIMIT {{.BacklogCap}}
), failed AS MATERIALIZED (
    {{template "allFailedRows" .}}
    LIMIT {{.BacklogCap}}
), {{template "wasted" .}}, blocked AS MATERIALIZED (
    SELECT FROM marked WHERE EXISTS (SELECT FROM marked) AND (
        {{- if .Halt}}
        EXISTS (SELECT FROM failed) OR
        {{- end}}
       (SELECT true FROM {{.Table}} AS o
        WHERE {{template "isDelayed" .}}
          AND {{.Shard}} = ANY (ARRAY(SELECT generate_series(0::int8, {{.LastShard}})))
          AND o.{{.NextAttemptAt}} > statement_timestamp() AND o.{{.NextAttemptAt}} < 'infinity'
        ORDER BY {{.Shard}}, o.{{.NextAttemptAt}} LIMIT 1))
)
SELECT statement_timestamp() AS sampled_at,
       LEAST((SELECT created FROM oldest), (SELECT min({{template "waitingSince" .}}) FROM due)) AS oldest_eligible,
       LEAST((SELECT created FROM oldest), (SELECT min(created) FROM delayed)) AS oldest_unsent,
       LEAST((SELECT count(*) FROM queued) + (SELECT count(*) FROM due) + (SELECT count(*) FROM marked) - (SELECT count(*) FROM blocked), {{.BacklogCap}}) AS eligible,
       (SELECT count(*) FROM blocked) AS blocked,
       (SELECT count(*) FROM failed) AS failed,
       (SELECT count(*) FROM (SELECT shard FROM heads UNION SELECT shard FROM due) AS a) AS active_shards,
       (SELECT COALESCE(sum(s.n_tup_ins), 0)::int8 FROM pg_stat_user_tables AS s
        WHERE s.relid = ANY ({{template "tableAndPartitions" .}})) AS inserted,
       wasted.work AS dead_work, wasted.entries AS dead_entries,
       GREATEST((SELECT count(*) FROM delayed), (SELECT count(*) FROM failed)) = {{.BacklogCap}} AS has_unread_delayed,
       (SELECT min(first) FROM heads) AS lowest_head, (SELECT max(first) FROM heads) AS highest_head,
       ARRAY(SELECT first FROM heads UNION ALL SELECT number FROM queued
             UNION ALL SELECT number FROM due WHERE since <= {{.UnsetUntil}}) AS undated,
       ARRAY(SELECT number FROM due UNION ALL SELECT number FROM delayed) AS unsent,
       ARRAY(SELECT number FROM delayed WHERE is_postponed AND due > statement_timestamp() AND due < 'infinity') AS postponed,
       (SELECT min(created) FROM delayed WHERE is_postponed AND due < 'infinity') AS postponed_since
FROM wasted;
