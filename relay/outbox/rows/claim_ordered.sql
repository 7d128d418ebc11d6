-- Takes rows in the order of their keys: $1 is the claim's token, $2 how long it holds, $3 from when on the page begins, $4 the
-- key up to which the walk by keys has come, $6 whether there may be such a walk. An event is never taken before an earlier
-- unresolved one of its key, whatever their due times say, and all of a key's events are in one claim at a time. Runs behind
-- lock_ordered.sql in one transaction: one such claim at a time, each with a snapshot that is newer than what the one before has
-- done. A key stands here as the index has it: as a hash, unless the table has only the indexes on the key itself.
--
-- What waits behind an event that is in flight, is due later, waits for somebody or has FAILED can be any number of rows, and
-- so can be what they wait for. So nothing here reads all of either, and each part has a limit of its own.
--
-- page: the oldest due rows. due: those of its keys that can go on: the first unresolved row can be taken, and none before it
-- has FAILED and halts it. Each key is looked up once: while somebody holds a snapshot, a look-up steps over all that was
-- published of its key since. It names no key to be equal to, so that only the index by keys has its order. jam: most of the
-- page is behind somebody, and there is more. Then the rest of the claim is found by keys, in turn: heads are the first
-- unresolved rows of the next keys, however many rows each has, and open those that can be taken. reached: where the next walk
-- goes on; NULL: at the first key. crowded: what waits hides the others, or somebody has locked all that was found. Then the
-- next claim's page begins with what has become due lately, which would otherwise wait until the walk comes by. And where no
-- claim can look at all that is due, the next page begins where a full one ends of which something was taken.
--
-- closure: completes that set, because a due time may be later than that of a younger row of the same key. Of each key it takes
-- the unresolved rows from the first one to the first that cannot be taken. The limit within keeps it a look-up of each key: a
-- join could be planned as a walk through all rows, published ones too, that compares each with each key. What is cut by the
-- limit is cut by order, so that prefixes are left. locked: looks at each row again, because its last owner may have settled or
-- renewed it while this statement ran. That hides the status from the planner, which would read all of an index of unresolved
-- rows that it remembers as small. missed: what was not locked ends its key's prefix as well. free: rows without a key, which
-- have no order. The walk by keys never meets them, so that it has loose beside it: the first of them, for half of a claim that
-- looks at all that is due. Where ids are unique only within a partition, its key goes with them all the way.
WITH RECURSIVE page AS MATERIALIZED (
    SELECT o.id AS id,/*if whole*//*else o.partition_key AS partition_key,*/ /*orderkey*/o.key AS key, /*order*/o.id AS place,
           /*due:*/(CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)/*:due*/ AS due
    FROM /*table*/public.outbox AS o
    WHERE /*takable:*/o.status OPERATOR(pg_catalog.=) ANY ('{READY,INPROGRESS}')
      AND (o.status OPERATOR(pg_catalog.<>) 'INPROGRESS' OR o.attempts OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()/*:takable*/
      AND /*due:*/(CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)/*:due*/
          OPERATOR(pg_catalog.>=) $3::pg_catalog.timestamptz
    ORDER BY /*due:*/(CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)/*:due*/, /*order*/o.id
    LIMIT /*limit*/500
), due AS MATERIALIZED (
    SELECT k.key, LEAST(k.upto, h.upto) AS upto, k.found
    FROM (SELECT p.key, pg_catalog.max(p.place) AS upto, pg_catalog.count(*) AS found
          FROM page AS p WHERE p.key IS NOT NULL GROUP BY p.key) AS k
    CROSS JOIN LATERAL (
        SELECT /*order*/o.id AS place, /*takable:*/o.status OPERATOR(pg_catalog.=) ANY ('{READY,INPROGRESS}')
      AND (o.status OPERATOR(pg_catalog.<>) 'INPROGRESS' OR o.attempts OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()/*:takable*/ AS takable
        FROM /*table*/public.outbox AS o
        WHERE /*orderkey*/o.key OPERATOR(pg_catalog.>=) k.key AND o.status OPERATOR(pg_catalog.=) ANY (/*unresolved*/'{READY,INPROGRESS}')
        ORDER BY /*orderkey*/o.key, /*order*/o.id
        LIMIT 1
    ) AS head
    CROSS JOIN LATERAL (SELECT /*if halt*/COALESCE((
        SELECT CASE WHEN /*orderkey*/o.key OPERATOR(pg_catalog.=) k.key THEN /*order*/o.id END
        FROM /*table*/public.outbox AS o
        WHERE /*orderkey*/o.key OPERATOR(pg_catalog.>=) k.key AND o.status OPERATOR(pg_catalog.=) /*failed*/'FAILED'
        ORDER BY /*orderkey*/o.key, /*order*/o.id
        LIMIT 1), 9223372036854775807)/*else 9223372036854775807*/ AS upto OFFSET 0) AS h
    WHERE head.takable AND h.upto OPERATOR(pg_catalog.>) head.place
), jam AS MATERIALIZED (
    SELECT 2 OPERATOR(pg_catalog.*) ((SELECT COALESCE(pg_catalog.sum(d.found), 0) FROM due AS d) OPERATOR(pg_catalog.+)
                                     (SELECT pg_catalog.count(*) FROM page AS p WHERE p.key IS NULL)) OPERATOR(pg_catalog.<) /*limit*/500
       AND $6::pg_catalog.bool
       AND ($3::pg_catalog.timestamptz OPERATOR(pg_catalog.>) '-infinity'
            OR (SELECT pg_catalog.count(*) FROM page) OPERATOR(pg_catalog.=) /*limit*/500) AS there
), heads AS (
    (SELECT /*orderkey*/o.key AS key, /*order*/o.id AS place, /*takable:*/o.status OPERATOR(pg_catalog.=) ANY ('{READY,INPROGRESS}')
      AND (o.status OPERATOR(pg_catalog.<>) 'INPROGRESS' OR o.attempts OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()/*:takable*/ AS takable, 1 AS nth
     FROM /*table*/public.outbox AS o
     WHERE (SELECT there FROM jam) AND o.status OPERATOR(pg_catalog.=) ANY (/*unresolved*/'{READY,INPROGRESS}')
       AND /*orderkey*/o.key OPERATOR(pg_catalog.>=) COALESCE($4::pg_catalog.text::/*keytype*/pg_catalog.text,
               (SELECT /*orderkey*/o.key FROM /*table*/public.outbox AS o WHERE o.status OPERATOR(pg_catalog.=) ANY (/*unresolved*/'{READY,INPROGRESS}')
                ORDER BY /*orderkey*/o.key, /*order*/o.id LIMIT 1))
     ORDER BY /*orderkey*/o.key, /*order*/o.id
     LIMIT 1)
    UNION ALL
    SELECT n.key, n.place, n.takable, h.nth OPERATOR(pg_catalog.+) 1
    FROM heads AS h
    CROSS JOIN LATERAL (
        SELECT /*orderkey*/o.key AS key, /*order*/o.id AS place, /*takable:*/o.status OPERATOR(pg_catalog.=) ANY ('{READY,INPROGRESS}')
      AND (o.status OPERATOR(pg_catalog.<>) 'INPROGRESS' OR o.attempts OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()/*:takable*/ AS takable
        FROM /*table*/public.outbox AS o
        WHERE o.status OPERATOR(pg_catalog.=) ANY (/*unresolved*/'{READY,INPROGRESS}') AND /*orderkey*/o.key OPERATOR(pg_catalog.>) h.key
        ORDER BY /*orderkey*/o.key, /*order*/o.id
        LIMIT 1
    ) AS n
    WHERE h.nth OPERATOR(pg_catalog.<=) /*window*/2000
), open AS MATERIALIZED (
    SELECT w.* FROM (
        SELECT h.key, h.place, h.nth, /*if halt*/COALESCE((
            SELECT CASE WHEN /*orderkey*/o.key OPERATOR(pg_catalog.=) h.key THEN /*order*/o.id END
            FROM /*table*/public.outbox AS o
            WHERE /*orderkey*/o.key OPERATOR(pg_catalog.>=) h.key AND o.status OPERATOR(pg_catalog.=) /*failed*/'FAILED'
            ORDER BY /*orderkey*/o.key, /*order*/o.id
            LIMIT 1), 9223372036854775807)/*else 9223372036854775807*/ AS upto
        FROM heads AS h
        WHERE h.takable AND h.nth OPERATOR(pg_catalog.<=) /*window*/2000
        OFFSET 0
    ) AS w
    WHERE w.upto OPERATOR(pg_catalog.>) w.place
    LIMIT /*limit*/500
), reached AS MATERIALIZED (
    SELECT CASE WHEN (SELECT there FROM jam) THEN
        (SELECT h.key::pg_catalog.text FROM heads AS h
         WHERE h.nth OPERATOR(pg_catalog.>) (SELECT CASE WHEN pg_catalog.count(*) OPERATOR(pg_catalog.=) /*limit*/500
                                                         THEN pg_catalog.max(w.nth) ELSE /*window*/2000 END FROM open AS w)
         LIMIT 1)
        ELSE $4::pg_catalog.text END AS key
), top AS MATERIALIZED (
    SELECT k.key, pg_catalog.max(k.upto) AS upto, pg_catalog.max(k.most) AS most
    FROM (SELECT d.key, d.upto, /*limit*/500 AS most FROM due AS d
          UNION ALL
          SELECT w.key, w.upto, GREATEST(/*limit*/500 OPERATOR(pg_catalog./) (SELECT pg_catalog.count(*) FROM open), 1) FROM open AS w) AS k
    GROUP BY k.key
), loose AS MATERIALIZED (
    SELECT w.id/*if whole*//*else , w.partition_key*/
    FROM (SELECT o.id AS id,/*if whole*//*else o.partition_key AS partition_key,*/
                 /*takable:*/o.status OPERATOR(pg_catalog.=) ANY ('{READY,INPROGRESS}')
      AND (o.status OPERATOR(pg_catalog.<>) 'INPROGRESS' OR o.attempts OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()/*:takable*/ AS takable
          FROM /*table*/public.outbox AS o
          WHERE (SELECT there FROM jam) AND $3::pg_catalog.timestamptz OPERATOR(pg_catalog.=) '-infinity'
            AND /*orderkey*/o.key IS NULL AND o.status OPERATOR(pg_catalog.=) ANY (/*unresolved*/'{READY,INPROGRESS}')
          ORDER BY /*orderkey*/o.key, /*order*/o.id
          LIMIT /*window*/2000) AS w
    WHERE w.takable
    LIMIT /*half*/250
), unkeyed AS MATERIALIZED (
    SELECT p.id/*if whole*//*else , p.partition_key*/ FROM page AS p WHERE p.key IS NULL
    UNION
    SELECT w.id/*if whole*//*else , w.partition_key*/ FROM loose AS w
), free AS MATERIALIZED (
    SELECT o.id AS id,/*if whole*//*else o.partition_key AS partition_key,*/
           /*claimed:*/o.status OPERATOR(pg_catalog.=) 'INPROGRESS'/*:claimed*/ AS reclaimed
    FROM /*table*/public.outbox AS o
    /*if whole*/WHERE o.id OPERATOR(pg_catalog.=) ANY (ARRAY(SELECT u.id FROM unkeyed AS u))/*else JOIN unkeyed AS u
      ON o.id OPERATOR(pg_catalog.=) u.id AND o.partition_key OPERATOR(pg_catalog.=) u.partition_key*/
      AND /*still:*/(o.status::pg_catalog.text OPERATOR(pg_catalog.||) '') OPERATOR(pg_catalog.=) ANY ('{READY,INPROGRESS}')
      AND (CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()/*:still*/
    FOR UPDATE OF o SKIP LOCKED
), closure AS MATERIALIZED (
    SELECT r.id AS id,/*if whole*//*else r.partition_key AS partition_key,*/ r.key::pg_catalog.text AS key, r.place AS place
    FROM top AS t
    CROSS JOIN LATERAL (
        SELECT n.*, pg_catalog.bool_and(n.takable) OVER (ORDER BY n.key, n.place) AS follows
        FROM (SELECT o.id AS id,/*if whole*//*else o.partition_key AS partition_key,*/ /*orderkey*/o.key AS key, /*order*/o.id AS place,
                     (/*takable:*/o.status OPERATOR(pg_catalog.=) ANY ('{READY,INPROGRESS}')
      AND (o.status OPERATOR(pg_catalog.<>) 'INPROGRESS' OR o.attempts OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()/*:takable*/) IS TRUE AS takable
              FROM /*table*/public.outbox AS o
              WHERE /*orderkey*/o.key OPERATOR(pg_catalog.>=) t.key AND (/*orderkey*/o.key, /*order*/o.id) OPERATOR(pg_catalog.<=) (t.key, t.upto)
                AND o.status OPERATOR(pg_catalog.=) ANY (/*unresolved*/'{READY,INPROGRESS}')
              ORDER BY /*orderkey*/o.key, /*order*/o.id
              LIMIT t.most) AS n
    ) AS r
    WHERE r.follows
    ORDER BY r.place
    LIMIT (SELECT /*limit*/500 OPERATOR(pg_catalog.-) pg_catalog.count(*) FROM free)
), locked AS MATERIALIZED (
    SELECT o.id AS id,/*if whole*//*else o.partition_key AS partition_key,*/ (/*orderkey*/o.key)::pg_catalog.text AS key, /*order*/o.id AS place,
           /*claimed:*/o.status OPERATOR(pg_catalog.=) 'INPROGRESS'/*:claimed*/ AS reclaimed
    FROM /*table*/public.outbox AS o
    /*if whole*/WHERE o.id OPERATOR(pg_catalog.=) ANY (ARRAY(SELECT c.id FROM closure AS c))/*else JOIN closure AS c
      ON o.id OPERATOR(pg_catalog.=) c.id AND o.partition_key OPERATOR(pg_catalog.=) c.partition_key*/
      AND /*still:*/(o.status::pg_catalog.text OPERATOR(pg_catalog.||) '') OPERATOR(pg_catalog.=) ANY ('{READY,INPROGRESS}')
      AND (CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until ELSE o.next_attempt_at END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()/*:still*/
    FOR UPDATE OF o SKIP LOCKED
), missed AS MATERIALIZED (
    SELECT COALESCE(pg_catalog.jsonb_object_agg(g.key, g.first), '{}') AS firsts
    FROM (SELECT c.key, pg_catalog.min(c.place) AS first
          FROM closure AS c
          WHERE NOT COALESCE((SELECT pg_catalog.jsonb_object_agg(l.id::pg_catalog.text/*if whole*//*else OPERATOR(pg_catalog.||) ' '
                                  OPERATOR(pg_catalog.||) l.partition_key::pg_catalog.text*/, true) FROM locked AS l)
                             OPERATOR(pg_catalog.?) (c.id::pg_catalog.text/*if whole*//*else OPERATOR(pg_catalog.||) ' '
                                  OPERATOR(pg_catalog.||) c.partition_key::pg_catalog.text*/), false)
          GROUP BY c.key) AS g
), keyed AS MATERIALIZED (
    SELECT l.id,/*if whole*//*else l.partition_key,*/ l.reclaimed FROM locked AS l
    WHERE COALESCE(((SELECT firsts FROM missed) OPERATOR(pg_catalog.->) l.key)::pg_catalog.int8 OPERATOR(pg_catalog.>) l.place, true)
), taken AS (
UPDATE /*table*/public.outbox AS o
SET /*if inprogress*//*status*/status = /*inprogress*/'INPROGRESS',/*end*/
    /*if generation*//*generation*/generation = COALESCE(o.generation, 0) OPERATOR(pg_catalog.+) 1,/*end*/
    /*if attempts*//*attempts*/attempts = LEAST(COALESCE(o.attempts, 0), 32766) OPERATOR(pg_catalog.+) (CASE WHEN /*lapsed:*/(CASE WHEN o.status OPERATOR(pg_catalog.=) 'INPROGRESS' THEN o.lease_until END)
          OPERATOR(pg_catalog.<@) (SELECT $5::pg_catalog.text::pg_catalog.tstzmultirange)/*:lapsed*/
          THEN 0 ELSE 1 END),/*end*/
    /*if token*//*claim_token*/claim_token = (SELECT $1::pg_catalog.text::/*tokentype*/pg_catalog.uuid),/*end*/
    /*lease_until*/lease_until = pg_catalog.statement_timestamp() OPERATOR(pg_catalog.+) $2::pg_catalog.interval
/*if whole*/WHERE o.id OPERATOR(pg_catalog.=) ANY (ARRAY(SELECT f.id FROM free AS f UNION ALL SELECT k.id FROM keyed AS k))/*else
FROM (SELECT f.id, f.partition_key FROM free AS f UNION ALL SELECT k.id, k.partition_key FROM keyed AS k) AS c
WHERE o.id OPERATOR(pg_catalog.=) c.id AND o.partition_key OPERATOR(pg_catalog.=) c.partition_key*/
RETURNING o.id AS id, /*generationvalue*/o.generation AS generation, /*countervalue*/o.attempts AS attempts, o.next_attempt_at AS due,
          COALESCE(pg_catalog.octet_length(/*payload*/o.payload), 0) AS bytes, /*partitionvalue*/NULL::pg_catalog.text AS partition,
          (SELECT CASE WHEN pg_catalog.count(*) OPERATOR(pg_catalog.=) /*limit*/500 AND NOT (SELECT there FROM jam)
                       THEN pg_catalog.max(p.due) ELSE pg_catalog.statement_timestamp() END FROM page AS p) AS mark,
          COALESCE((SELECT pg_catalog.jsonb_object_agg(w.id::pg_catalog.text, true)
                    FROM (SELECT f.id, f.reclaimed FROM free AS f UNION ALL SELECT k.id, k.reclaimed FROM keyed AS k) AS w WHERE w.reclaimed)
                   OPERATOR(pg_catalog.?) o.id::pg_catalog.text, false) AS reclaimed,
          /*ordervalue*/o.id::pg_catalog.int8 AS place
)
SELECT t.*, w.key,
       (SELECT there FROM jam) OR (SELECT pg_catalog.count(*) FROM page) OPERATOR(pg_catalog.=) /*limit*/500
           AND NOT EXISTS (SELECT FROM free) AND NOT EXISTS (SELECT FROM keyed) AS crowded
FROM reached AS w LEFT JOIN taken AS t ON true;
