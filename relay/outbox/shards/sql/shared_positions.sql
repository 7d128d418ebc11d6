-- The templates in this file say where scans of delayed and FAILED rows start; see package cursor.
-- An argument is NULL if the relay has no position for it, and the scan then starts at the
-- beginning.
{{define "dueFrom" -}}
COALESCE((@due_from::timestamptz[])[s.shard + 1], '-infinity')
{{- end}}

{{define "listedKeys" -}}
unnest(@listed_keys::int8[], @listed_firsts::int8[]) AS k (key_hash, first)
{{- end}}

-- The FAILED rows that the positions of their keys have passed, and whether each is still FAILED.
{{define "skippedRows" -}}
SELECT k.*, (
        SELECT true FROM {{.Table}} AS o
        WHERE {{template "isFailed" .}}
          AND {{.KeyHash}} BETWEEN k.key_hash AND k.key_hash AND o.{{.Order}} BETWEEN k.first AND k.first
        ORDER BY {{.KeyHash}}, o.{{.Order}} LIMIT 1) IS NOT NULL AS is_failed
    FROM unnest(@skipped_keys::int8[], @skipped_numbers::int8[]) AS k (key_hash, first)
{{- end}}

-- The number of records that have been written to the replay audit table. It comes from the table's
-- statistics, so it needs no grant and reads no record.
{{define "auditRecords" -}}
(SELECT COALESCE(sum(pg_stat_get_tuples_inserted(t)), 0)::int8
        FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace,
             unnest(c.oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree(c.oid) AS p)) AS t
        WHERE c.relname = 'relayfleet_replay' AND n.nspname IN ({{.AuditSchemas}}))
{{- end}}

-- A republish makes a published row delayed, which can be below every position. So if the audit
-- table has changed since the keys were listed, this is the lowest possible number, and lookups by
-- key start at the beginning. Otherwise it is NULL, which LEAST ignores. @audit_records is NULL
-- without a listing.
{{define "republishedFrom" -}}
{{if .KeepsRows -}}
CASE WHEN @audit_records::int8 IS NULL THEN NULL
    WHEN @audit_records::int8 <> {{template "auditRecords" .}} THEN -9223372036854775807 - 1 END
{{- else -}}
NULL::int8
{{- end}}
{{- end}}

-- The given keys, each with the number from which to read it.
{{define "givenKeys" -}}
(SELECT k.key_hash, LEAST(min(k.first), {{template "republishedFrom" .}}) AS first FROM (
        SELECT * FROM unnest(@keys::int8[], @key_firsts::int8[]) AS k (key_hash, first)
        {{- if not .Halt}}
        UNION ALL
        SELECT s.key_hash, s.first FROM ({{template "skippedRows" .}}) AS s WHERE NOT s.is_failed
        {{- end}}
    ) AS k GROUP BY k.key_hash) AS k
{{- end}}

-- The keys of the rows in "due", each with the number from which to read it. A due row may itself
-- be below that position.
{{define "keysOfDueRows" -}}
SELECT key_hash, LEAST(min(number), @unlisted_from::int8, (@listed_firsts::int8[])[array_position(@listed_keys::int8[], key_hash)],
                           {{template "republishedFrom" .}}) AS first
    FROM (SELECT key_hash, number FROM due
        {{- if not .Halt}}
        UNION ALL
        SELECT s.key_hash, s.first FROM ({{template "skippedRows" .}}) AS s
        WHERE s.key_hash = ANY (ARRAY(SELECT key_hash FROM due)) AND NOT s.is_failed
        {{- end}}
    ) AS d GROUP BY key_hash
{{- end}}

-- The delayed, the blocked and the FAILED rows of the whole table: from an index, or key by key if
-- the keys are listed.
{{define "allDelayedRows" -}}
SELECT o.{{.NextAttemptAt}} AS due, {{.CreatedOrNull}} AS created, o.{{.Order}}::int8 AS number, {{.IsPostponed}} AS is_postponed
    FROM {{.Table}} AS o WHERE @listed_keys::int8[] IS NULL AND {{template "isDelayed" .}}
    UNION ALL
    SELECT d.* FROM {{template "listedKeys" .}} CROSS JOIN LATERAL (
        SELECT o.{{.NextAttemptAt}}, {{.CreatedOrNull}}, o.{{.Order}}::int8, {{.IsPostponed}}
        {{template "fromDelayedRows" .}}) AS d
{{- end}}

{{define "allBlockedRows" -}}
SELECT {{.KeyHash}} AS key_hash, -9223372036854775807 - 1 AS first
    FROM {{.Table}} AS o
    WHERE @listed_keys::int8[] IS NULL AND {{template "isDelayed" .}}
      AND {{.Shard}} = ANY (ARRAY(SELECT generate_series(0::int8, {{.LastShard}}))) AND o.{{.NextAttemptAt}} = 'infinity'
    UNION ALL
    SELECT k.* FROM {{template "listedKeys" .}} CROSS JOIN LATERAL (
        SELECT o.{{.NextAttemptAt}} AS due
        {{template "fromDelayedRows" .}} OFFSET 0) AS d
    WHERE d.due = 'infinity'
{{- end}}

{{define "allFailedRows" -}}
SELECT FROM {{.Table}} AS o WHERE @listed_keys::int8[] IS NULL AND {{template "isFailed" .}}
    UNION ALL
    SELECT FROM {{template "listedKeys" .}} CROSS JOIN LATERAL (
        SELECT
        {{template "fromFailedRows" .}}) AS f
    UNION ALL
    SELECT FROM ({{template "skippedRows" .}}) AS s WHERE s.is_failed
{{- end}}
