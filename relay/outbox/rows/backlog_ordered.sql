-- What the order of keys makes of the backlog, which backlog.sql counts without it. A due row is held back while an earlier
-- one of its key has FAILED and halts it, or while the first unresolved one is due later, or has no due time, so that it waits
-- for somebody: no relay can help.
--
-- due: the keys of the oldest rows that are due, at most 10000, and of as many suspects. Each key is looked up once: where a
-- snapshot is held, a look-up steps over all that was ever published of its key. heads: the first unresolved row of each key, so
-- that a key with a million rows costs as much as one with a single row. active: those that a relay can work on. It ends when 101
-- are found, one more than a fleet can have relays; so many are assumed where there are 1000 keys and fewer were found. Rows
-- without a key have no order: each counts as a key of its own.
--
-- Where all of the oldest rows are held back, the active keys tell of those behind them: how old the oldest is at least, and how
-- many there are at least.
WITH RECURSIVE due AS MATERIALIZED (
    SELECT k.since, k.waiting, k.key IS NULL AS free,
           k.key IS NOT NULL AND (COALESCE(head.waits, false)/*if halt*/ OR halt.key IS NOT NULL/*end*/) AS held
    FROM (
        SELECT p.key, pg_catalog.min(p.since) AS since, pg_catalog.count(*) AS waiting
        FROM (
            (SELECT /*due:*/(CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)/*:due*/ AS since,
                    /*orderkey*/o.key AS key
             FROM /*table*/public.outbox AS o
             WHERE /*queued:*/o.status OPERATOR(pg_catalog.=) ANY ('{READY,INPROGRESS}')
      AND (o.status OPERATOR(pg_catalog.<>) 'INPROGRESS' OR o.attempts OPERATOR(pg_catalog.<) 2)/*:queued*/
               AND /*due:*/(CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)/*:due*/
                   OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
             ORDER BY /*due:*/(CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)/*:due*/, /*order*/o.id
             LIMIT /*cap*/10000)
            UNION ALL
            (SELECT o.lease_until, /*orderkey*/o.key
             FROM /*table*/public.outbox AS o
             WHERE /*suspected:*/o.status OPERATOR(pg_catalog.=) 'INPROGRESS'
      AND o.attempts OPERATOR(pg_catalog.>=) 2/*:suspected*/
               AND o.lease_until OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
             LIMIT /*cap*/10000)
        ) AS p
        GROUP BY p.key
    ) AS k
    LEFT JOIN LATERAL (
        SELECT /*waits:*/COALESCE((CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)
           OPERATOR(pg_catalog.>) pg_catalog.statement_timestamp() AND (o.status OPERATOR(pg_catalog.=) 'INPROGRESS') IS NOT TRUE, true)/*:waits*/ AS waits,
               /*order*/o.id AS place
        FROM /*table*/public.outbox AS o
        WHERE /*orderkey*/o.key OPERATOR(pg_catalog.>=) k.key AND o.status OPERATOR(pg_catalog.=) ANY (/*unresolved*/'{READY,INPROGRESS}')
        ORDER BY /*orderkey*/o.key, /*order*/o.id
        LIMIT 1
    ) AS head ON true/*if halt*/
    LEFT JOIN LATERAL (
        SELECT /*orderkey*/o.key AS key, /*order*/o.id AS place
        FROM /*table*/public.outbox AS o
        WHERE /*orderkey*/o.key OPERATOR(pg_catalog.>=) k.key AND o.status OPERATOR(pg_catalog.=) /*failed*/'FAILED'
        ORDER BY /*orderkey*/o.key, /*order*/o.id
        LIMIT 1
    ) AS halt ON halt.key OPERATOR(pg_catalog.=) k.key AND halt.place OPERATOR(pg_catalog.<) head.place/*end*/
), heads AS (
    (SELECT /*orderkey*/o.key AS key, /*order*/o.id AS place, /*due:*/(CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)/*:due*/ AS since,
            /*waits:*/COALESCE((CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)
           OPERATOR(pg_catalog.>) pg_catalog.statement_timestamp() AND (o.status OPERATOR(pg_catalog.=) 'INPROGRESS') IS NOT TRUE, true)/*:waits*/ AS waits, 1 AS nth
     FROM /*table*/public.outbox AS o
     WHERE o.status OPERATOR(pg_catalog.=) ANY (/*unresolved*/'{READY,INPROGRESS}') AND /*orderkey*/o.key IS NOT NULL
     ORDER BY /*orderkey*/o.key, /*order*/o.id
     LIMIT 1)
    UNION ALL
    SELECT n.key, n.place, n.since, n.waits, h.nth OPERATOR(pg_catalog.+) 1
    FROM heads AS h
    CROSS JOIN LATERAL (
        SELECT /*orderkey*/o.key AS key, /*order*/o.id AS place, /*due:*/(CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)/*:due*/ AS since,
               /*waits:*/COALESCE((CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)
           OPERATOR(pg_catalog.>) pg_catalog.statement_timestamp() AND (o.status OPERATOR(pg_catalog.=) 'INPROGRESS') IS NOT TRUE, true)/*:waits*/ AS waits
        FROM /*table*/public.outbox AS o
        WHERE o.status OPERATOR(pg_catalog.=) ANY (/*unresolved*/'{READY,INPROGRESS}') AND /*orderkey*/o.key OPERATOR(pg_catalog.>) h.key
        ORDER BY /*orderkey*/o.key, /*order*/o.id
        LIMIT 1
    ) AS n
    WHERE h.nth OPERATOR(pg_catalog.<) 1000
), active AS MATERIALIZED (
    SELECT h.since, h.since OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp() AS due
    FROM heads AS h/*if halt*/
    LEFT JOIN LATERAL (
        SELECT /*orderkey*/o.key AS key, /*order*/o.id AS place
        FROM /*table*/public.outbox AS o
        WHERE /*orderkey*/o.key OPERATOR(pg_catalog.>=) h.key AND o.status OPERATOR(pg_catalog.=) /*failed*/'FAILED'
        ORDER BY /*orderkey*/o.key, /*order*/o.id
        LIMIT 1
    ) AS halt ON halt.key OPERATOR(pg_catalog.=) h.key AND halt.place OPERATOR(pg_catalog.<) h.place/*end*/
    WHERE NOT h.waits/*if halt*/ AND halt.key IS NULL/*end*/
    LIMIT 101
)
SELECT LEAST((SELECT pg_catalog.min(d.since) FROM due AS d WHERE NOT d.held),
             (SELECT pg_catalog.min(a.since) FROM active AS a WHERE a.due)) AS oldest_eligible,
       (SELECT LEAST(COALESCE(pg_catalog.sum(d.waiting), 0), /*cap*/10000)::pg_catalog.int8 FROM due AS d WHERE d.held) AS held_back,
       (SELECT COALESCE(pg_catalog.sum(d.waiting), 0)::pg_catalog.int8 FROM due AS d WHERE d.free) OPERATOR(pg_catalog.+)
           (SELECT CASE WHEN pg_catalog.count(*) OPERATOR(pg_catalog.=) 101 THEN 101
                        WHEN EXISTS (SELECT FROM heads AS h WHERE h.nth OPERATOR(pg_catalog.=) 1000) THEN 101
                        ELSE pg_catalog.count(*) END
            FROM active) AS active_keys,
       (SELECT pg_catalog.count(*) FROM active AS a WHERE a.due) AS due_keys;
