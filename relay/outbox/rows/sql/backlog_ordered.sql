-- Corrects backlog.sql for ordering by key. A due row is blocked if the first unresolved row of its
-- key is delayed, or if an earlier FAILED row halts the key. More relays would not help such rows.
--
-- due: the keys of the oldest due rows. Each is looked up once, since under a held snapshot a
-- lookup steps over dead rows.
-- heads: the first unresolved row of up to 1000 keys, so a key with a million rows costs as much as
-- any other.
-- active: the keys that a relay can work on, up to 101, one more than the largest fleet. A row
-- without a key counts as a key.
/* relayfleet:backlog_ordered */
WITH RECURSIVE due AS MATERIALIZED (
    SELECT k.since, k.waiting, k.undated, k.key IS NULL AS keyless,
           {{- if .Halt}}
           k.key IS NOT NULL AND (COALESCE(head.delayed, false) OR halt.key IS NOT NULL) AS blocked
           {{- else}}
           k.key IS NOT NULL AND (COALESCE(head.delayed, false)) AS blocked
           {{- end}}
    FROM (
        SELECT p.key, min({{template "waitingSince" .}}) AS since, count(*) AS waiting,
               array_agg(p.id) FILTER (WHERE p.since <= {{.UnsetUntil}}) AS undated
        FROM (
            (SELECT {{template "dueAt" .}} AS since, {{.CreatedOrNull}} AS created,
                    {{.OrderKey}} AS key, {{template "idHash" .}} AS id
             FROM {{.Table}} AS o
             WHERE {{template "isQueued" .}}
               AND {{template "dueAt" .}} <= statement_timestamp()
             ORDER BY {{template "dueAt" .}}, o.{{.Order}}
             LIMIT {{.BacklogCap}})
            UNION ALL
            (SELECT o.{{.LeaseTime}}, {{.CreatedOrNull}}, {{.OrderKey}}, {{template "idHash" .}}
             FROM {{.Table}} AS o
             WHERE {{template "isSuspectedPoison" .}}
               AND o.{{.LeaseUntil}} <= statement_timestamp()
             LIMIT {{.BacklogCap}})
        ) AS p
        GROUP BY p.key
    ) AS k
    LEFT JOIN LATERAL (
        SELECT {{template "isDelayed" .}} AS delayed,
               o.{{.Order}} AS ordinal
        FROM {{.Table}} AS o
        WHERE {{.OrderKey}} >= k.key AND {{template "isUnresolved" .}}
        ORDER BY {{.OrderKey}}, o.{{.Order}}
        LIMIT 1
    ) AS head ON true
    {{- if .Halt}}
    LEFT JOIN LATERAL (
        SELECT {{.OrderKey}} AS key, o.{{.Order}} AS ordinal
        FROM {{.Table}} AS o
        WHERE {{.OrderKey}} >= k.key AND {{template "isFailed" .}}
        ORDER BY {{.OrderKey}}, o.{{.Order}}
        LIMIT 1
    ) AS halt ON halt.key = k.key AND halt.ordinal < head.ordinal
    {{- end}}
), heads AS (
    (SELECT {{.OrderKey}} AS key, o.{{.Order}} AS ordinal, {{template "dueAt" .}} AS since,
            {{template "isDelayed" .}} AS delayed, 1 AS nth
     FROM {{.Table}} AS o
     WHERE {{template "isUnresolved" .}} AND {{.OrderKey}} IS NOT NULL
     ORDER BY {{.OrderKey}}, o.{{.Order}}
     LIMIT 1)
    UNION ALL
    SELECT n.key, n.ordinal, n.since, n.delayed, h.nth + 1
    FROM heads AS h
    CROSS JOIN LATERAL (
        SELECT {{.OrderKey}} AS key, o.{{.Order}} AS ordinal, {{template "dueAt" .}} AS since,
               {{template "isDelayed" .}} AS delayed
        FROM {{.Table}} AS o
        WHERE {{template "isUnresolved" .}} AND {{.OrderKey}} > h.key
        ORDER BY {{.OrderKey}}, o.{{.Order}}
        LIMIT 1
    ) AS n
    WHERE h.nth < 1000
), active AS MATERIALIZED (
    SELECT h.since, h.since <= statement_timestamp() AS due
    FROM heads AS h
    {{- if .Halt}}
    LEFT JOIN LATERAL (
        SELECT {{.OrderKey}} AS key, o.{{.Order}} AS ordinal
        FROM {{.Table}} AS o
        WHERE {{.OrderKey}} >= h.key AND {{template "isFailed" .}}
        ORDER BY {{.OrderKey}}, o.{{.Order}}
        LIMIT 1
    ) AS halt ON halt.key = h.key AND halt.ordinal < h.ordinal
    {{- end}}
    WHERE NOT h.delayed
      {{- if .Halt}}
      AND halt.key IS NULL
      {{- end}}
    LIMIT 101
)
SELECT LEAST((SELECT min(d.since) FROM due AS d WHERE NOT d.blocked),
             (SELECT min(a.since) FROM active AS a WHERE a.due AND a.since > {{.UnsetUntil}})) AS oldest_eligible,
       ARRAY(SELECT unnest(d.undated) FROM due AS d WHERE NOT d.blocked) AS undated,
       (SELECT LEAST(COALESCE(sum(d.waiting), 0), {{.BacklogCap}})::int8 FROM due AS d WHERE d.blocked) AS blocked,
       (SELECT COALESCE(sum(d.waiting), 0)::int8 FROM due AS d WHERE d.keyless) +
           (SELECT CASE WHEN count(*) = 101 THEN 101
                        WHEN EXISTS (SELECT FROM heads AS h WHERE h.nth = 1000) THEN 101
                        ELSE count(*) END
            FROM active) AS active_keys,
       (SELECT count(*) FROM active AS a WHERE a.due) AS due_keys;
