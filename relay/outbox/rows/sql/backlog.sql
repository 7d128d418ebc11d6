-- Measures the backlog with bounded work: a count at its limit means "or more", and ages are those
-- of the rows read. inserted comes from the server's statistics and includes rolled-back inserts.
-- undated and unsent list the rows that were read, so that the relay can tell how long it has seen
-- them wait. A due row is at least as old as its due time, which helps if its creation time is
-- missing or in the future.
/* relayfleet:backlog */
WITH due AS MATERIALIZED (
    SELECT {{template "isClaimed" .}} AS claimed, {{.CreatedOrNull}} AS created,
           {{template "dueAt" .}} AS since, {{template "idHash" .}} AS id, {{.IsPostponed}} AS is_postponed
    FROM {{.Table}} AS o
    WHERE {{template "isQueued" .}}
      AND {{template "dueAt" .}} <= statement_timestamp()
    ORDER BY {{template "dueAt" .}}{{template "tieBreaker" .}}
    LIMIT {{.BacklogCap}}
), later AS MATERIALIZED (
    SELECT {{template "isClaimed" .}} AS claimed, {{.CreatedOrNull}} AS created, {{template "idHash" .}} AS id,
           {{.IsPostponed}} AS is_postponed
    FROM {{.Table}} AS o
    WHERE {{template "isQueued" .}}
      AND {{template "dueAt" .}} > statement_timestamp()
    ORDER BY {{template "dueAt" .}}{{template "tieBreaker" .}}
    LIMIT {{.BacklogCap}}
), poison AS MATERIALIZED (
    SELECT o.{{.LeaseTime}} AS since, {{.CreatedOrNull}} AS created,
           o.{{.LeaseUntil}} <= statement_timestamp() AS expired, {{template "idHash" .}} AS id
    FROM {{.Table}} AS o
    WHERE {{template "isSuspectedPoison" .}}
    LIMIT {{.BacklogCap}}
{{- if .Failed}}
), failed AS MATERIALIZED (
    SELECT FROM {{.Table}} AS o WHERE {{template "isFailed" .}} LIMIT {{.BacklogCap}}
{{- end}}
)
SELECT statement_timestamp() AS sampled_at,
       LEAST((SELECT min({{template "waitingSince" .}}) FROM due),
             (SELECT min({{template "waitingSince" .}}) FROM poison WHERE expired)) AS oldest_eligible,
       LEAST((SELECT min(created) FROM due), (SELECT min(created) FROM later),
             (SELECT min(created) FROM poison),
             (SELECT min({{template "waitingSince" .}}) FROM due)) AS oldest_unsent,
       ARRAY(SELECT id FROM due WHERE since <= {{.UnsetUntil}}) AS undated,
       ARRAY(SELECT id FROM due UNION ALL SELECT id FROM later UNION ALL SELECT id FROM poison) AS unsent,
       ARRAY(SELECT id FROM later WHERE is_postponed AND NOT claimed) AS postponed,
       LEAST((SELECT min(created) FROM due WHERE is_postponed), (SELECT min(created) FROM later WHERE is_postponed)) AS postponed_since,
       LEAST((SELECT count(*) FROM due) + (SELECT count(*) FROM poison WHERE expired), {{.BacklogCap}}) AS eligible,
       LEAST((SELECT count(*) FROM later WHERE claimed) + (SELECT count(*) FROM poison WHERE NOT expired), {{.BacklogCap}}) AS in_flight,
       LEAST((SELECT count(*) FROM due WHERE claimed) + (SELECT count(*) FROM poison WHERE expired), {{.BacklogCap}}) AS expired_leases,
       {{- if .Failed}}
       (SELECT count(*) FROM failed) AS failed,
       {{- else}}
       0::int8 AS failed,
       {{- end}}
       (SELECT COALESCE(sum(s.n_tup_ins), 0)::int8 FROM pg_stat_user_tables AS s
        WHERE s.relid = {{.TableName}}::regclass
           OR s.relid = ANY (
                  SELECT t.relid FROM pg_partition_tree({{.TableName}}::regclass) AS t)) AS inserted;
