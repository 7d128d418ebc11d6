-- Claims rows with ordering by key: never an event before an earlier unresolved one of its key, and
-- a key in one claim at a time. It runs after lock_ordered.sql in one transaction. Any number of
-- rows can be blocked, so each step has a limit. Keys are compared as the index holds them: as a
-- hash, unless the table has only indexes on the key itself.
/* relayfleet:claim_ordered */
WITH RECURSIVE page AS MATERIALIZED (
    -- The oldest due rows. A key that is too large to publish needs no order, and each hash of it
    -- would take long.
    SELECT {{template "idAndPartitionKey" .}}, o.{{.Order}} AS ordinal,
           CASE WHEN octet_length({{.RecordKey}}) <= {{.MaxEventBytes}} THEN {{.OrderKey}} END AS key,
           {{template "dueAt" .}} AS due
    FROM {{.Table}} AS o
    WHERE {{template "isClaimable" .}}
      AND {{template "dueAt" .}} >= @due_since::timestamptz
    ORDER BY {{template "dueAt" .}}, o.{{.Order}}
    LIMIT {{.Limit}}
), page_keys AS MATERIALIZED (
    -- The keys of the page that are not blocked. Each is looked up once, since under a held
    -- snapshot a lookup steps over dead rows. With >= instead of =, only the index by key has the
    -- right order. The upper bound keeps a lookup from hashing the next key, which may be huge.
    SELECT k.key, LEAST(k.upto, h.upto) AS upto, k.found
    FROM (SELECT p.key, max(p.ordinal) AS upto, count(*) AS found
          FROM page AS p WHERE p.key IS NOT NULL GROUP BY p.key) AS k
    CROSS JOIN LATERAL (
        SELECT o.{{.Order}} AS ordinal, {{template "isClaimable" .}} AS claimable
        FROM {{.Table}} AS o
        WHERE {{.OrderKey}} >= k.key AND ({{.OrderKey}}, o.{{.Order}}) <= (k.key, 9223372036854775807)
          AND {{template "isUnresolved" .}}
        ORDER BY {{.OrderKey}}, o.{{.Order}}
        LIMIT 1
    ) AS head
    {{- if .Halt}}
    CROSS JOIN LATERAL (SELECT COALESCE((
        SELECT CASE WHEN {{.OrderKey}} = k.key THEN o.{{.Order}} END
        FROM {{.Table}} AS o
        WHERE {{.OrderKey}} >= k.key AND ({{.OrderKey}}, o.{{.Order}}) <= (k.key, 9223372036854775807)
          AND {{template "isFailed" .}}
        ORDER BY {{.OrderKey}}, o.{{.Order}}
        LIMIT 1), 9223372036854775807) AS upto OFFSET 0) AS h
    {{- else}}
    CROSS JOIN LATERAL (SELECT 9223372036854775807 AS upto OFFSET 0) AS h
    {{- end}}
    WHERE head.claimable AND h.upto > head.ordinal
), congestion AS MATERIALIZED (
    -- Most of the page is blocked, and more rows are due. The rest of the claim then comes from a
    -- scan of the keys.
    SELECT 2 * ((SELECT COALESCE(sum(d.found), 0) FROM page_keys AS d) +
                (SELECT count(*) FROM page AS p WHERE p.key IS NULL)) < {{.Limit}}
       AND @scan_keys::bool
       AND (@due_since::timestamptz > '-infinity'
            OR (SELECT count(*) FROM page) = {{.Limit}}) AS congested
), heads AS (
    -- The key scan: the first unresolved row of each next key, however many rows the key has.
    (SELECT {{.OrderKey}} AS key, o.{{.Order}} AS ordinal, {{template "isClaimable" .}} AS claimable, 1 AS nth
     FROM {{.Table}} AS o
     WHERE (SELECT congested FROM congestion) AND {{template "isUnresolved" .}}
       AND {{.OrderKey}} >= COALESCE(@start_key::text::{{.KeyType}},
               (SELECT {{.OrderKey}} FROM {{.Table}} AS o WHERE {{template "isUnresolved" .}}
                ORDER BY {{.OrderKey}}, o.{{.Order}} LIMIT 1))
     ORDER BY {{.OrderKey}}, o.{{.Order}}
     LIMIT 1)
    UNION ALL
    SELECT n.key, n.ordinal, n.claimable, h.nth + 1
    FROM heads AS h
    CROSS JOIN LATERAL (
        SELECT {{.OrderKey}} AS key, o.{{.Order}} AS ordinal, {{template "isClaimable" .}} AS claimable
        FROM {{.Table}} AS o
        WHERE {{template "isUnresolved" .}} AND {{.OrderKey}} > h.key
        ORDER BY {{.OrderKey}}, o.{{.Order}}
        LIMIT 1
    ) AS n
    WHERE h.nth <= {{.KeyScanLimit}}
), scanned_keys AS MATERIALIZED (
    -- The scanned keys that are not blocked.
    SELECT w.* FROM (
        {{- if .Halt}}
        SELECT h.key, h.ordinal, h.nth, COALESCE((
            SELECT CASE WHEN {{.OrderKey}} = h.key THEN o.{{.Order}} END
            FROM {{.Table}} AS o
            WHERE {{.OrderKey}} >= h.key AND ({{.OrderKey}}, o.{{.Order}}) <= (h.key, 9223372036854775807)
              AND {{template "isFailed" .}}
            ORDER BY {{.OrderKey}}, o.{{.Order}}
            LIMIT 1), 9223372036854775807) AS upto
        {{- else}}
        SELECT h.key, h.ordinal, h.nth, 9223372036854775807 AS upto
        {{- end}}
        FROM heads AS h
        WHERE h.claimable AND h.nth <= {{.KeyScanLimit}}
        OFFSET 0
    ) AS w
    WHERE w.upto > w.ordinal
    LIMIT {{.Limit}}
), next_scan AS MATERIALIZED (
    -- Where the next key scan starts. NULL is the first key.
    SELECT CASE WHEN (SELECT congested FROM congestion) THEN
        (SELECT h.key::text FROM heads AS h
         WHERE h.nth > (SELECT CASE WHEN count(*) = {{.Limit}}
                                    THEN max(w.nth) ELSE {{.KeyScanLimit}} END FROM scanned_keys AS w)
         LIMIT 1)
        ELSE @start_key::text END AS key
), key_limits AS MATERIALIZED (
    -- Per key, the last row and the number of rows to take.
    SELECT k.key, max(k.upto) AS upto, max(k.max_rows) AS max_rows
    FROM (SELECT d.key, d.upto, {{.Limit}} AS max_rows FROM page_keys AS d
          UNION ALL
          SELECT w.key, w.upto, GREATEST({{.Limit}} / (SELECT count(*) FROM scanned_keys), 1) FROM scanned_keys AS w) AS k
    GROUP BY k.key
), keyless_scanned AS MATERIALIZED (
    -- The key scan never meets rows without a key, so they get half of a congested claim.
    {{- if .PartitionKey}}
    SELECT w.id, w.partition_key
    {{- else}}
    SELECT w.id
    {{- end}}
    FROM (SELECT {{template "idAndPartitionKey" .}},
                 {{template "isClaimable" .}} AS claimable
          FROM {{.Table}} AS o
          WHERE (SELECT congested FROM congestion) AND @due_since::timestamptz = '-infinity'
            AND {{.OrderKey}} IS NULL AND {{template "isUnresolved" .}}
          ORDER BY {{.OrderKey}}, o.{{.Order}}
          LIMIT {{.KeyScanLimit}}) AS w
    WHERE w.claimable
    LIMIT {{.HalfLimit}}
), keyless AS MATERIALIZED (
    {{- if .PartitionKey}}
    SELECT p.id, p.partition_key FROM page AS p WHERE p.key IS NULL
    UNION
    SELECT w.id, w.partition_key FROM keyless_scanned AS w
    {{- else}}
    SELECT p.id FROM page AS p WHERE p.key IS NULL
    UNION
    SELECT w.id FROM keyless_scanned AS w
    {{- end}}
), keyless_locked AS MATERIALIZED (
    SELECT {{template "idAndPartitionKey" .}},
           {{template "isClaimed" .}} AS reclaimed
    FROM {{.Table}} AS o
    {{- if .PartitionKey}}
    JOIN keyless AS u
      ON o.{{.ID}} = u.id AND o.{{.PartitionKey}} = u.partition_key
    {{- else}}
    WHERE o.{{.ID}} = ANY (ARRAY(SELECT u.id FROM keyless AS u))
    {{- end}}
      AND {{template "isStillClaimable" .}}
    FOR UPDATE OF o SKIP LOCKED
), prefixes AS MATERIALIZED (
    -- Per key, the unresolved rows from its first up to one that cannot be claimed, whatever their
    -- due times. The inner limit keeps this a lookup per key. The outer limit cuts by order, which
    -- leaves prefixes.
    {{- if .PartitionKey}}
    SELECT r.id AS id, r.partition_key AS partition_key, r.key::text AS key, r.ordinal AS ordinal
    {{- else}}
    SELECT r.id AS id, r.key::text AS key, r.ordinal AS ordinal
    {{- end}}
    FROM key_limits AS t
    CROSS JOIN LATERAL (
        SELECT n.*, bool_and(n.claimable) OVER (ORDER BY n.key, n.ordinal) AS follows
        FROM (SELECT {{template "idAndPartitionKey" .}}, {{.OrderKey}} AS key, o.{{.Order}} AS ordinal,
                     ({{template "isClaimable" .}}) IS TRUE AS claimable
              FROM {{.Table}} AS o
              WHERE {{.OrderKey}} >= t.key AND ({{.OrderKey}}, o.{{.Order}}) <= (t.key, t.upto)
                AND {{template "isUnresolved" .}}
              ORDER BY {{.OrderKey}}, o.{{.Order}}
              LIMIT t.max_rows) AS n
    ) AS r
    WHERE r.follows
    ORDER BY r.ordinal
    LIMIT (SELECT {{.Limit}} - count(*) FROM keyless_locked)
), locked AS MATERIALIZED (
    -- Checks each row again: its last owner may have settled or renewed it during this statement.
    SELECT {{template "idAndPartitionKey" .}}, ({{.OrderKey}})::text AS key, o.{{.Order}} AS ordinal,
           {{template "isClaimed" .}} AS reclaimed
    FROM {{.Table}} AS o
    {{- if .PartitionKey}}
    JOIN prefixes AS c
      ON o.{{.ID}} = c.id AND o.{{.PartitionKey}} = c.partition_key
    {{- else}}
    WHERE o.{{.ID}} = ANY (ARRAY(SELECT c.id FROM prefixes AS c))
    {{- end}}
      AND {{template "isStillClaimable" .}}
    FOR UPDATE OF o SKIP LOCKED
), skipped AS MATERIALIZED (
    -- A row that could not be locked ends the prefix of its key.
    SELECT COALESCE(jsonb_object_agg(g.key, g.first), '{}') AS firsts
    FROM (SELECT c.key, min(c.ordinal) AS first
          FROM prefixes AS c
          {{- if .PartitionKey}}
          WHERE NOT COALESCE((SELECT jsonb_object_agg(l.id::text || ' ' || l.partition_key::text, true) FROM locked AS l)
                             ? (c.id::text || ' ' || c.partition_key::text), false)
          {{- else}}
          WHERE NOT COALESCE((SELECT jsonb_object_agg(l.id::text, true) FROM locked AS l)
                             ? (c.id::text), false)
          {{- end}}
          GROUP BY c.key) AS g
), keyed AS MATERIALIZED (
    {{- if .PartitionKey}}
    SELECT l.id, l.partition_key, l.reclaimed FROM locked AS l
    {{- else}}
    SELECT l.id, l.reclaimed FROM locked AS l
    {{- end}}
    WHERE COALESCE(((SELECT firsts FROM skipped) -> l.key)::int8 > l.ordinal, true)
{{- if .ListsOnly}}
), candidate AS (
    SELECT * FROM keyless_locked UNION ALL SELECT * FROM keyed
)
{{template "listCandidates" .}}
{{- else}}
), taken AS (
UPDATE {{.Table}} AS o
SET {{template "claimColumns" .}}
{{- if .PartitionKey}}
FROM (SELECT f.id, f.partition_key FROM keyless_locked AS f UNION ALL SELECT k.id, k.partition_key FROM keyed AS k) AS c
WHERE o.{{.ID}} = c.id AND o.{{.PartitionKey}} = c.partition_key
{{- else}}
WHERE o.{{.ID}} = ANY (ARRAY(SELECT f.id FROM keyless_locked AS f UNION ALL SELECT k.id FROM keyed AS k))
{{- end}}
RETURNING {{template "claimResult" .}},
          (SELECT CASE WHEN count(*) = {{.Limit}} AND NOT (SELECT congested FROM congestion)
                       THEN max(p.due) ELSE statement_timestamp() END FROM page AS p) AS watermark,
          COALESCE((SELECT jsonb_object_agg(w.id::text, true)
                    FROM (SELECT f.id, f.reclaimed FROM keyless_locked AS f UNION ALL SELECT k.id, k.reclaimed FROM keyed AS k) AS w WHERE w.reclaimed)
                   ? o.{{.ID}}::text, false) AS reclaimed,
          o.{{.Order}}::int8 AS ordinal
)
-- The join returns the position of the key scan even if nothing was claimed.
SELECT t.*, w.key AS next_key,
       (SELECT congested FROM congestion) OR (SELECT count(*) FROM page) = {{.Limit}}
           AND NOT EXISTS (SELECT FROM keyless_locked) AND NOT EXISTS (SELECT FROM keyed) AS congested
FROM next_scan AS w LEFT JOIN taken AS t ON true;
{{- end}}
