-- backlog_ordered, parameters
WITH RECURSIVE due AS MATERIALIZED (
    SELECT k.since, k.waiting, k.key IS NULL AS free,
           k.key IS NOT NULL AND (COALESCE(head.waits, false) OR halt.key IS NOT NULL) AS held
    FROM (
        SELECT p.key, pg_catalog.min(p.since) AS since, pg_catalog.count(*) AS waiting
        FROM (
            (SELECT (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) AS since,
                    pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) AS key
             FROM ONLY "public"."outbox" AS o
             WHERE o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
      AND (o."status" OPERATOR(pg_catalog.<>) 'INPROGRESS' OR o."attempts" OPERATOR(pg_catalog.<) 2)
               AND (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END)
                   OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
             ORDER BY (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END), o."id"
             LIMIT 10000)
            UNION ALL
            (SELECT o."lease_until", pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0)
             FROM ONLY "public"."outbox" AS o
             WHERE o."status" OPERATOR(pg_catalog.=) 'INPROGRESS'
      AND o."attempts" OPERATOR(pg_catalog.>=) 2
               AND o."lease_until" OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
             LIMIT 10000)
        ) AS p
        GROUP BY p.key
    ) AS k
    LEFT JOIN LATERAL (
        SELECT COALESCE((CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END)
           OPERATOR(pg_catalog.>) pg_catalog.statement_timestamp() AND (o."status" OPERATOR(pg_catalog.=) 'INPROGRESS') IS NOT TRUE, true) AS waits,
               o."id" AS place
        FROM ONLY "public"."outbox" AS o
        WHERE pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.>=) k.key AND o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
        ORDER BY pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0), o."id"
        LIMIT 1
    ) AS head ON true
    LEFT JOIN LATERAL (
        SELECT pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) AS key, o."id" AS place
        FROM ONLY "public"."outbox" AS o
        WHERE pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.>=) k.key AND o."status" OPERATOR(pg_catalog.=) 'FAILED'
        ORDER BY pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0), o."id"
        LIMIT 1
    ) AS halt ON halt.key OPERATOR(pg_catalog.=) k.key AND halt.place OPERATOR(pg_catalog.<) head.place
), heads AS (
    (SELECT pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) AS key, o."id" AS place, (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) AS since,
            COALESCE((CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END)
           OPERATOR(pg_catalog.>) pg_catalog.statement_timestamp() AND (o."status" OPERATOR(pg_catalog.=) 'INPROGRESS') IS NOT TRUE, true) AS waits, 1 AS nth
     FROM ONLY "public"."outbox" AS o
     WHERE o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}') AND pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) IS NOT NULL
     ORDER BY pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0), o."id"
     LIMIT 1)
    UNION ALL
    SELECT n.key, n.place, n.since, n.waits, h.nth OPERATOR(pg_catalog.+) 1
    FROM heads AS h
    CROSS JOIN LATERAL (
        SELECT pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) AS key, o."id" AS place, (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) AS since,
               COALESCE((CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END)
           OPERATOR(pg_catalog.>) pg_catalog.statement_timestamp() AND (o."status" OPERATOR(pg_catalog.=) 'INPROGRESS') IS NOT TRUE, true) AS waits
        FROM ONLY "public"."outbox" AS o
        WHERE o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}') AND pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.>) h.key
        ORDER BY pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0), o."id"
        LIMIT 1
    ) AS n
    WHERE h.nth OPERATOR(pg_catalog.<) 1000
), active AS MATERIALIZED (
    SELECT h.since, h.since OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp() AS due
    FROM heads AS h
    LEFT JOIN LATERAL (
        SELECT pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) AS key, o."id" AS place
        FROM ONLY "public"."outbox" AS o
        WHERE pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.>=) h.key AND o."status" OPERATOR(pg_catalog.=) 'FAILED'
        ORDER BY pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0), o."id"
        LIMIT 1
    ) AS halt ON halt.key OPERATOR(pg_catalog.=) h.key AND halt.place OPERATOR(pg_catalog.<) h.place
    WHERE NOT h.waits AND halt.key IS NULL
    LIMIT 101
)
SELECT LEAST((SELECT pg_catalog.min(d.since) FROM due AS d WHERE NOT d.held),
             (SELECT pg_catalog.min(a.since) FROM active AS a WHERE a.due)) AS oldest_eligible,
       (SELECT LEAST(COALESCE(pg_catalog.sum(d.waiting), 0), 10000)::pg_catalog.int8 FROM due AS d WHERE d.held) AS held_back,
       (SELECT COALESCE(pg_catalog.sum(d.waiting), 0)::pg_catalog.int8 FROM due AS d WHERE d.free) OPERATOR(pg_catalog.+)
           (SELECT CASE WHEN pg_catalog.count(*) OPERATOR(pg_catalog.=) 101 THEN 101
                        WHEN EXISTS (SELECT FROM heads AS h WHERE h.nth OPERATOR(pg_catalog.=) 1000) THEN 101
                        ELSE pg_catalog.count(*) END
            FROM active) AS active_keys,
       (SELECT pg_catalog.count(*) FROM active AS a WHERE a.due) AS due_keys;

-- claim, parameters 1 2 3 4 5 6
WITH RECURSIVE page AS MATERIALIZED (
    SELECT o."id" AS id, pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) AS key, o."id" AS place,
           (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) AS due
    FROM ONLY "public"."outbox" AS o
    WHERE o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
      AND (o."status" OPERATOR(pg_catalog.<>) 'INPROGRESS' OR o."attempts" OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
      AND (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.>=) $3::pg_catalog.timestamptz
    ORDER BY (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END), o."id"
    LIMIT 25
), due AS MATERIALIZED (
    SELECT k.key, LEAST(k.upto, h.upto) AS upto, k.found
    FROM (SELECT p.key, pg_catalog.max(p.place) AS upto, pg_catalog.count(*) AS found
          FROM page AS p WHERE p.key IS NOT NULL GROUP BY p.key) AS k
    CROSS JOIN LATERAL (
        SELECT o."id" AS place, o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
      AND (o."status" OPERATOR(pg_catalog.<>) 'INPROGRESS' OR o."attempts" OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp() AS takable
        FROM ONLY "public"."outbox" AS o
        WHERE pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.>=) k.key AND o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
        ORDER BY pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0), o."id"
        LIMIT 1
    ) AS head
    CROSS JOIN LATERAL (SELECT COALESCE((
        SELECT CASE WHEN pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.=) k.key THEN o."id" END
        FROM ONLY "public"."outbox" AS o
        WHERE pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.>=) k.key AND o."status" OPERATOR(pg_catalog.=) 'FAILED'
        ORDER BY pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0), o."id"
        LIMIT 1), 9223372036854775807) AS upto OFFSET 0) AS h
    WHERE head.takable AND h.upto OPERATOR(pg_catalog.>) head.place
), jam AS MATERIALIZED (
    SELECT 2 OPERATOR(pg_catalog.*) ((SELECT COALESCE(pg_catalog.sum(d.found), 0) FROM due AS d) OPERATOR(pg_catalog.+)
                                     (SELECT pg_catalog.count(*) FROM page AS p WHERE p.key IS NULL)) OPERATOR(pg_catalog.<) 25
       AND $6::pg_catalog.bool
       AND ($3::pg_catalog.timestamptz OPERATOR(pg_catalog.>) '-infinity'
            OR (SELECT pg_catalog.count(*) FROM page) OPERATOR(pg_catalog.=) 25) AS there
), heads AS (
    (SELECT pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) AS key, o."id" AS place, o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
      AND (o."status" OPERATOR(pg_catalog.<>) 'INPROGRESS' OR o."attempts" OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp() AS takable, 1 AS nth
     FROM ONLY "public"."outbox" AS o
     WHERE (SELECT there FROM jam) AND o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
       AND pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.>=) COALESCE($4::pg_catalog.text::pg_catalog.int8,
               (SELECT pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) FROM ONLY "public"."outbox" AS o WHERE o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
                ORDER BY pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0), o."id" LIMIT 1))
     ORDER BY pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0), o."id"
     LIMIT 1)
    UNION ALL
    SELECT n.key, n.place, n.takable, h.nth OPERATOR(pg_catalog.+) 1
    FROM heads AS h
    CROSS JOIN LATERAL (
        SELECT pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) AS key, o."id" AS place, o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
      AND (o."status" OPERATOR(pg_catalog.<>) 'INPROGRESS' OR o."attempts" OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp() AS takable
        FROM ONLY "public"."outbox" AS o
        WHERE o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}') AND pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.>) h.key
        ORDER BY pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0), o."id"
        LIMIT 1
    ) AS n
    WHERE h.nth OPERATOR(pg_catalog.<=) 500
), open AS MATERIALIZED (
    SELECT w.* FROM (
        SELECT h.key, h.place, h.nth, COALESCE((
            SELECT CASE WHEN pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.=) h.key THEN o."id" END
            FROM ONLY "public"."outbox" AS o
            WHERE pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.>=) h.key AND o."status" OPERATOR(pg_catalog.=) 'FAILED'
            ORDER BY pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0), o."id"
            LIMIT 1), 9223372036854775807) AS upto
        FROM heads AS h
        WHERE h.takable AND h.nth OPERATOR(pg_catalog.<=) 500
        OFFSET 0
    ) AS w
    WHERE w.upto OPERATOR(pg_catalog.>) w.place
    LIMIT 25
), reached AS MATERIALIZED (
    SELECT CASE WHEN (SELECT there FROM jam) THEN
        (SELECT h.key::pg_catalog.text FROM heads AS h
         WHERE h.nth OPERATOR(pg_catalog.>) (SELECT CASE WHEN pg_catalog.count(*) OPERATOR(pg_catalog.=) 25
                                                         THEN pg_catalog.max(w.nth) ELSE 500 END FROM open AS w)
         LIMIT 1)
        ELSE $4::pg_catalog.text END AS key
), top AS MATERIALIZED (
    SELECT k.key, pg_catalog.max(k.upto) AS upto, pg_catalog.max(k.most) AS most
    FROM (SELECT d.key, d.upto, 25 AS most FROM due AS d
          UNION ALL
          SELECT w.key, w.upto, GREATEST(25 OPERATOR(pg_catalog./) (SELECT pg_catalog.count(*) FROM open), 1) FROM open AS w) AS k
    GROUP BY k.key
), loose AS MATERIALIZED (
    SELECT w.id
    FROM (SELECT o."id" AS id,
                 o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
      AND (o."status" OPERATOR(pg_catalog.<>) 'INPROGRESS' OR o."attempts" OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp() AS takable
          FROM ONLY "public"."outbox" AS o
          WHERE (SELECT there FROM jam) AND $3::pg_catalog.timestamptz OPERATOR(pg_catalog.=) '-infinity'
            AND pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) IS NULL AND o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
          ORDER BY pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0), o."id"
          LIMIT 500) AS w
    WHERE w.takable
    LIMIT 13
), unkeyed AS MATERIALIZED (
    SELECT p.id FROM page AS p WHERE p.key IS NULL
    UNION
    SELECT w.id FROM loose AS w
), free AS MATERIALIZED (
    SELECT o."id" AS id,
           o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' AS reclaimed
    FROM ONLY "public"."outbox" AS o
    WHERE o."id" OPERATOR(pg_catalog.=) ANY (ARRAY(SELECT u.id FROM unkeyed AS u))
      AND (o."status"::pg_catalog.text OPERATOR(pg_catalog.||) '') OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
      AND (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
    FOR UPDATE OF o SKIP LOCKED
), closure AS MATERIALIZED (
    SELECT r.id AS id, r.key::pg_catalog.text AS key, r.place AS place
    FROM top AS t
    CROSS JOIN LATERAL (
        SELECT n.*, pg_catalog.bool_and(n.takable) OVER (ORDER BY n.key, n.place) AS follows
        FROM (SELECT o."id" AS id, pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) AS key, o."id" AS place,
                     (o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
      AND (o."status" OPERATOR(pg_catalog.<>) 'INPROGRESS' OR o."attempts" OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()) IS TRUE AS takable
              FROM ONLY "public"."outbox" AS o
              WHERE pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.>=) t.key AND (pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0), o."id") OPERATOR(pg_catalog.<=) (t.key, t.upto)
                AND o."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
              ORDER BY pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0), o."id"
              LIMIT t.most) AS n
    ) AS r
    WHERE r.follows
    ORDER BY r.place
    LIMIT (SELECT 25 OPERATOR(pg_catalog.-) pg_catalog.count(*) FROM free)
), locked AS MATERIALIZED (
    SELECT o."id" AS id, (pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0))::pg_catalog.text AS key, o."id" AS place,
           o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' AS reclaimed
    FROM ONLY "public"."outbox" AS o
    WHERE o."id" OPERATOR(pg_catalog.=) ANY (ARRAY(SELECT c.id FROM closure AS c))
      AND (o."status"::pg_catalog.text OPERATOR(pg_catalog.||) '') OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
      AND (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
    FOR UPDATE OF o SKIP LOCKED
), missed AS MATERIALIZED (
    SELECT COALESCE(pg_catalog.jsonb_object_agg(g.key, g.first), '{}') AS firsts
    FROM (SELECT c.key, pg_catalog.min(c.place) AS first
          FROM closure AS c
          WHERE NOT COALESCE((SELECT pg_catalog.jsonb_object_agg(l.id::pg_catalog.text, true) FROM locked AS l)
                             OPERATOR(pg_catalog.?) (c.id::pg_catalog.text), false)
          GROUP BY c.key) AS g
), keyed AS MATERIALIZED (
    SELECT l.id, l.reclaimed FROM locked AS l
    WHERE COALESCE(((SELECT firsts FROM missed) OPERATOR(pg_catalog.->) l.key)::pg_catalog.int8 OPERATOR(pg_catalog.>) l.place, true)
), taken AS (
UPDATE ONLY "public"."outbox" AS o
SET "status" = 'INPROGRESS',
    "generation" = COALESCE(o."generation", 0) OPERATOR(pg_catalog.+) 1,
    "attempts" = LEAST(COALESCE(o."attempts", 0), 32766) OPERATOR(pg_catalog.+) (CASE WHEN (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" END)
          OPERATOR(pg_catalog.<@) (SELECT $5::pg_catalog.text::pg_catalog.tstzmultirange)
          THEN 0 ELSE 1 END),
    "claim_token" = (SELECT $1::pg_catalog.text::pg_catalog.uuid),
    "lease_until" = pg_catalog.statement_timestamp() OPERATOR(pg_catalog.+) $2::pg_catalog.interval
WHERE o."id" OPERATOR(pg_catalog.=) ANY (ARRAY(SELECT f.id FROM free AS f UNION ALL SELECT k.id FROM keyed AS k))
RETURNING o."id" AS id, o."generation" AS generation, o."attempts"::pg_catalog.int8 AS attempts, o."next_attempt_at" AS due,
          COALESCE(pg_catalog.octet_length(o."payload"), 0) AS bytes, NULL::pg_catalog.text AS partition,
          (SELECT CASE WHEN pg_catalog.count(*) OPERATOR(pg_catalog.=) 25 AND NOT (SELECT there FROM jam)
                       THEN pg_catalog.max(p.due) ELSE pg_catalog.statement_timestamp() END FROM page AS p) AS mark,
          COALESCE((SELECT pg_catalog.jsonb_object_agg(w.id::pg_catalog.text, true)
                    FROM (SELECT f.id, f.reclaimed FROM free AS f UNION ALL SELECT k.id, k.reclaimed FROM keyed AS k) AS w WHERE w.reclaimed)
                   OPERATOR(pg_catalog.?) o."id"::pg_catalog.text, false) AS reclaimed,
          o."id"::pg_catalog.int8 AS place
)
SELECT t.*, w.key,
       (SELECT there FROM jam) OR (SELECT pg_catalog.count(*) FROM page) OPERATOR(pg_catalog.=) 25
           AND NOT EXISTS (SELECT FROM free) AND NOT EXISTS (SELECT FROM keyed) AS crowded
FROM reached AS w LEFT JOIN taken AS t ON true;

-- lock_ordered, parameters
SELECT pg_catalog.pg_advisory_xact_lock(
    (1919249775::pg_catalog.int8 OPERATOR(pg_catalog.<<) 32)
    OPERATOR(pg_catalog.|) '"public"."outbox"'::pg_catalog.regclass::pg_catalog.oid::pg_catalog.int8);

-- suspects, parameters 1 2 3 4 5
WITH head AS MATERIALIZED (
    SELECT o."attempts" AS tries
    FROM ONLY "public"."outbox" AS o
    WHERE o."status" OPERATOR(pg_catalog.=) 'INPROGRESS'
      AND o."attempts" OPERATOR(pg_catalog.>=) 2
      AND o."lease_until" OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
      AND (SELECT true FROM ONLY "public"."outbox" AS e
           WHERE pg_catalog.hashtextextended(e."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.=) pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) AND e."id" OPERATOR(pg_catalog.<) o."id"
             AND e."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
           ORDER BY pg_catalog.hashtextextended(e."key"::pg_catalog.text, 0) DESC, e."id" DESC LIMIT 1) IS NULL
      AND NOT EXISTS (SELECT FROM ONLY "public"."outbox" AS f
                      WHERE pg_catalog.hashtextextended(f."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.=) pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) AND f."id" OPERATOR(pg_catalog.<) o."id"
                        AND f."status" OPERATOR(pg_catalog.=) 'FAILED')
    ORDER BY o."attempts" DESC, o."lease_until", o."id"
    LIMIT 1
), candidate AS MATERIALIZED (
    SELECT o."id" AS id, o."lease_until" AS due
    FROM ONLY "public"."outbox" AS o
    WHERE o."status" OPERATOR(pg_catalog.=) 'INPROGRESS'
      AND o."attempts" OPERATOR(pg_catalog.>=) 2
      AND o."attempts" OPERATOR(pg_catalog.=) (SELECT tries FROM head)
      AND o."lease_until" OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
      AND (SELECT true FROM ONLY "public"."outbox" AS e
           WHERE pg_catalog.hashtextextended(e."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.=) pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) AND e."id" OPERATOR(pg_catalog.<) o."id"
             AND e."status" OPERATOR(pg_catalog.=) ANY ('{"READY","INPROGRESS"}')
           ORDER BY pg_catalog.hashtextextended(e."key"::pg_catalog.text, 0) DESC, e."id" DESC LIMIT 1) IS NULL
      AND NOT EXISTS (SELECT FROM ONLY "public"."outbox" AS f
                      WHERE pg_catalog.hashtextextended(f."key"::pg_catalog.text, 0) OPERATOR(pg_catalog.=) pg_catalog.hashtextextended(o."key"::pg_catalog.text, 0) AND f."id" OPERATOR(pg_catalog.<) o."id"
                        AND f."status" OPERATOR(pg_catalog.=) 'FAILED')
    ORDER BY o."lease_until", o."id"
    LIMIT (SELECT CASE WHEN tries OPERATOR(pg_catalog.>=) $4::pg_catalog.int8 THEN 1
                       ELSE GREATEST(25 OPERATOR(pg_catalog.>>) LEAST(tries OPERATOR(pg_catalog.-) 1, 30)::pg_catalog.int4, 1) END
           FROM head)
    FOR UPDATE SKIP LOCKED
)
UPDATE ONLY "public"."outbox" AS o
SET "generation" = COALESCE(o."generation", 0) OPERATOR(pg_catalog.+) 1,
    "attempts" = LEAST(COALESCE(o."attempts", 0), 32766) OPERATOR(pg_catalog.+) (CASE WHEN (CASE WHEN o."status" OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o."lease_until" END)
          OPERATOR(pg_catalog.<@) (SELECT $5::pg_catalog.text::pg_catalog.tstzmultirange)
          THEN 0 ELSE 1 END),
    "claim_token" = (CASE WHEN (SELECT pg_catalog.count(*) FROM candidate) OPERATOR(pg_catalog.=) 1
        THEN $3::pg_catalog.text ELSE $1::pg_catalog.text END)::pg_catalog.uuid,
    "lease_until" = pg_catalog.statement_timestamp() OPERATOR(pg_catalog.+) $2::pg_catalog.interval
FROM candidate AS c
WHERE o."id" OPERATOR(pg_catalog.=) c.id
RETURNING o."id", o."generation", o."attempts"::pg_catalog.int8, o."next_attempt_at",
          COALESCE(pg_catalog.octet_length(o."payload"), 0), NULL::pg_catalog.text,
          (SELECT pg_catalog.min(w.due) FROM candidate AS w),
          true;

-- version, parameters 1
SELECT v.version,
       (CASE WHEN $1::pg_catalog.text OPERATOR(pg_catalog.=) ANY (ARRAY['', v.version]) THEN '0'
             ELSE 'the table has changed, and the relay reads its definition again' END)::pg_catalog.int4
FROM (
    SELECT pg_catalog.concat_ws(' ', t::pg_catalog.oid,
        ARRAY(SELECT a.xmin FROM pg_catalog.pg_attribute AS a
              WHERE a.attrelid OPERATOR(pg_catalog.=) t AND a.attnum OPERATOR(pg_catalog.>) 0 ORDER BY a.attnum) ,
        (SELECT pg_catalog.sum(i.indexrelid::pg_catalog.int8) FROM pg_catalog.pg_index AS i
         WHERE i.indrelid OPERATOR(pg_catalog.=) t AND i.indisvalid),
        (SELECT s.xmin FROM pg_catalog.pg_sequence AS s WHERE s.seqrelid OPERATOR(pg_catalog.=) '0'),
        (SELECT c.xmin FROM pg_catalog.pg_class AS c WHERE c.oid OPERATOR(pg_catalog.=) '0')) AS version
    FROM pg_catalog.to_regclass('"public"."outbox"') AS t
    OFFSET 0
) AS v;

-- indexes
CREATE INDEX "outbox_ordered" ON "public"."outbox" (pg_catalog.hashtextextended("key"::pg_catalog.text, 0), "id") WHERE "status" = ANY ('{"READY","INPROGRESS"}');
CREATE INDEX "outbox_halted" ON "public"."outbox" (pg_catalog.hashtextextended("key"::pg_catalog.text, 0), "id") WHERE "status" = 'FAILED';
