/* relayfleet:audit_head */
SELECT statement_timestamp() AS now, h.id, h.since, COALESCE(h.is_eligible, false) AS is_eligible, COALESCE(h.nth, 0) AS nth
FROM (SELECT) AS always
LEFT JOIN (
    SELECT d.* FROM (
        SELECT o."id"::text AS id, (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) AS since,
               true
      AND (SELECT true FROM ONLY "public"."outbox" AS e
           WHERE hashtextextended(e."key"::text, 0) = hashtextextended(o."key"::text, 0) AND e."id" < o."id"
             AND e."status" = ANY ('{"READY","INPROGRESS"}')
           ORDER BY hashtextextended(e."key"::text, 0) DESC, e."id" DESC LIMIT 1) IS NULL
      AND NOT EXISTS (SELECT FROM ONLY "public"."outbox" AS e
                      WHERE hashtextextended(e."key"::text, 0) = hashtextextended(o."key"::text, 0) AND e."id" < o."id"
                        AND e."status" = 'FAILED') AS is_eligible,
               row_number() OVER (ORDER BY (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END), o."id" ROWS UNBOUNDED PRECEDING) AS nth
        FROM ONLY "public"."outbox" AS o
        WHERE o."status" = ANY ('{"READY","INPROGRESS"}')
      AND (o."status" <> 'INPROGRESS' OR o."attempts" < 2)
      AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp()
          AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) >= @due_since::timestamptz
    ) AS d
    WHERE d.is_eligible OR d.nth = 10000
    LIMIT 1
) AS h ON true;

/* relayfleet:backlog_blockers */
WITH sampled AS (
    SELECT f.id, f.number, k.blocked
    FROM (
        SELECT d.key, count(*) AS blocked, max(d.number) AS last FROM (
            SELECT hashtextextended(o."key"::text, 0) AS key, o."id" AS number FROM ONLY "public"."outbox" AS o
            WHERE o."status" = ANY ('{"READY","INPROGRESS"}')
      AND (o."status" <> 'INPROGRESS' OR o."attempts" < 2)
      AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp()
            ORDER BY (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END), o."id"
            LIMIT 10000) AS d
        GROUP BY d.key ORDER BY blocked DESC, last LIMIT 100
    ) AS k
    CROSS JOIN LATERAL (
        SELECT encode(convert_to(o."id"::text, getdatabaseencoding()), 'escape') AS id, o."id" AS number
        FROM ONLY "public"."outbox" AS o
        WHERE o."status" = 'FAILED' AND hashtextextended(o."key"::text, 0) BETWEEN k.key AND k.key
        ORDER BY hashtextextended(o."key"::text, 0), o."id" LIMIT 1) AS f
    WHERE f.number < k.last
), oldest AS (
    SELECT k.id, k.number, 0 AS blocked
    FROM (
        SELECT encode(convert_to(o."id"::text, getdatabaseencoding()), 'escape') AS id, o."id" AS number, hashtextextended(o."key"::text, 0) AS key
        FROM ONLY "public"."outbox" AS o WHERE o."status" = 'FAILED' ORDER BY o."failed_at", o."id" LIMIT 100
    ) AS k
    CROSS JOIN LATERAL (
        SELECT FROM ONLY "public"."outbox" AS o
        WHERE o."status" = ANY ('{"READY","INPROGRESS"}')
          AND hashtextextended(o."key"::text, 0) BETWEEN k.key AND k.key AND o."id" > k.number
        ORDER BY hashtextextended(o."key"::text, 0), o."id" LIMIT 1) AS behind
)
SELECT b.id FROM (SELECT * FROM sampled UNION ALL SELECT * FROM oldest) AS b
GROUP BY b.id ORDER BY max(b.blocked) DESC, min(b.number)
LIMIT @limit::int8;

/* relayfleet:backlog_ordered */
WITH RECURSIVE due AS MATERIALIZED (
    SELECT k.since, k.waiting, k.undated, k.key IS NULL AS keyless,
           k.key IS NOT NULL AND (COALESCE(head.delayed, false) OR halt.key IS NOT NULL) AS blocked
    FROM (
        SELECT p.key, min(CASE WHEN since > '1970-01-02 00:00+00' THEN since ELSE created END) AS since, count(*) AS waiting,
               array_agg(p.id) FILTER (WHERE p.since <= '1970-01-02 00:00+00') AS undated
        FROM (
            (SELECT (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) AS since, CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END AS created,
                    hashtextextended(o."key"::text, 0) AS key, hashtextextended(concat(o."id"), 0) AS id
             FROM ONLY "public"."outbox" AS o
             WHERE o."status" = ANY ('{"READY","INPROGRESS"}')
      AND (o."status" <> 'INPROGRESS' OR o."attempts" < 2)
               AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp()
             ORDER BY (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END), o."id"
             LIMIT 10000)
            UNION ALL
            (SELECT o."lease_until", CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END, hashtextextended(o."key"::text, 0), hashtextextended(concat(o."id"), 0)
             FROM ONLY "public"."outbox" AS o
             WHERE o."status" = 'INPROGRESS'
      AND o."attempts" >= 2
               AND o."lease_until" <= statement_timestamp()
             LIMIT 10000)
        ) AS p
        GROUP BY p.key
    ) AS k
    LEFT JOIN LATERAL (
        SELECT COALESCE((CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) > statement_timestamp() AND (o."status" = 'INPROGRESS') IS NOT TRUE, true) AS delayed,
               o."id" AS ordinal
        FROM ONLY "public"."outbox" AS o
        WHERE hashtextextended(o."key"::text, 0) >= k.key AND o."status" = ANY ('{"READY","INPROGRESS"}')
        ORDER BY hashtextextended(o."key"::text, 0), o."id"
        LIMIT 1
    ) AS head ON true
    LEFT JOIN LATERAL (
        SELECT hashtextextended(o."key"::text, 0) AS key, o."id" AS ordinal
        FROM ONLY "public"."outbox" AS o
        WHERE hashtextextended(o."key"::text, 0) >= k.key AND o."status" = 'FAILED'
        ORDER BY hashtextextended(o."key"::text, 0), o."id"
        LIMIT 1
    ) AS halt ON halt.key = k.key AND halt.ordinal < head.ordinal
), heads AS (
    (SELECT hashtextextended(o."key"::text, 0) AS key, o."id" AS ordinal, (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) AS since,
            COALESCE((CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) > statement_timestamp() AND (o."status" = 'INPROGRESS') IS NOT TRUE, true) AS delayed, 1 AS nth
     FROM ONLY "public"."outbox" AS o
     WHERE o."status" = ANY ('{"READY","INPROGRESS"}') AND hashtextextended(o."key"::text, 0) IS NOT NULL
     ORDER BY hashtextextended(o."key"::text, 0), o."id"
     LIMIT 1)
    UNION ALL
    SELECT n.key, n.ordinal, n.since, n.delayed, h.nth + 1
    FROM heads AS h
    CROSS JOIN LATERAL (
        SELECT hashtextextended(o."key"::text, 0) AS key, o."id" AS ordinal, (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) AS since,
               COALESCE((CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) > statement_timestamp() AND (o."status" = 'INPROGRESS') IS NOT TRUE, true) AS delayed
        FROM ONLY "public"."outbox" AS o
        WHERE o."status" = ANY ('{"READY","INPROGRESS"}') AND hashtextextended(o."key"::text, 0) > h.key
        ORDER BY hashtextextended(o."key"::text, 0), o."id"
        LIMIT 1
    ) AS n
    WHERE h.nth < 1000
), active AS MATERIALIZED (
    SELECT h.since, h.since <= statement_timestamp() AS due
    FROM heads AS h
    LEFT JOIN LATERAL (
        SELECT hashtextextended(o."key"::text, 0) AS key, o."id" AS ordinal
        FROM ONLY "public"."outbox" AS o
        WHERE hashtextextended(o."key"::text, 0) >= h.key AND o."status" = 'FAILED'
        ORDER BY hashtextextended(o."key"::text, 0), o."id"
        LIMIT 1
    ) AS halt ON halt.key = h.key AND halt.ordinal < h.ordinal
    WHERE NOT h.delayed
      AND halt.key IS NULL
    LIMIT 101
)
SELECT LEAST((SELECT min(d.since) FROM due AS d WHERE NOT d.blocked),
             (SELECT min(a.since) FROM active AS a WHERE a.due AND a.since > '1970-01-02 00:00+00')) AS oldest_eligible,
       ARRAY(SELECT unnest(d.undated) FROM due AS d WHERE NOT d.blocked) AS undated,
       (SELECT LEAST(COALESCE(sum(d.waiting), 0), 10000)::int8 FROM due AS d WHERE d.blocked) AS blocked,
       (SELECT COALESCE(sum(d.waiting), 0)::int8 FROM due AS d WHERE d.keyless) +
           (SELECT CASE WHEN count(*) = 101 THEN 101
                        WHEN EXISTS (SELECT FROM heads AS h WHERE h.nth = 1000) THEN 101
                        ELSE count(*) END
            FROM active) AS active_keys,
       (SELECT count(*) FROM active AS a WHERE a.due) AS due_keys;

/* relayfleet:claim_ordered */
WITH RECURSIVE page AS MATERIALIZED (
    -- The oldest due rows. A key that is too large to publish needs no order, and each hash of it
    -- would take long.
    SELECT o."id" AS id, o."id" AS ordinal,
           CASE WHEN octet_length(o."key"::text) <= 104857600 THEN hashtextextended(o."key"::text, 0) END AS key,
           (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) AS due
    FROM ONLY "public"."outbox" AS o
    WHERE o."status" = ANY ('{"READY","INPROGRESS"}')
      AND (o."status" <> 'INPROGRESS' OR o."attempts" < 2)
      AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp()
      AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) >= @due_since::timestamptz
    ORDER BY (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END), o."id"
    LIMIT 25
), page_keys AS MATERIALIZED (
    -- The keys of the page that are not blocked. Each is looked up once, since under a held
    -- snapshot a lookup steps over dead rows. With >= instead of =, only the index by key has the
    -- right order. The upper bound keeps a lookup from hashing the next key, which may be huge.
    SELECT k.key, LEAST(k.upto, h.upto) AS upto, k.found
    FROM (SELECT p.key, max(p.ordinal) AS upto, count(*) AS found
          FROM page AS p WHERE p.key IS NOT NULL GROUP BY p.key) AS k
    CROSS JOIN LATERAL (
        SELECT o."id" AS ordinal, o."status" = ANY ('{"READY","INPROGRESS"}')
      AND (o."status" <> 'INPROGRESS' OR o."attempts" < 2)
      AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp() AS claimable
        FROM ONLY "public"."outbox" AS o
        WHERE hashtextextended(o."key"::text, 0) >= k.key AND (hashtextextended(o."key"::text, 0), o."id") <= (k.key, 9223372036854775807)
          AND o."status" = ANY ('{"READY","INPROGRESS"}')
        ORDER BY hashtextextended(o."key"::text, 0), o."id"
        LIMIT 1
    ) AS head
    CROSS JOIN LATERAL (SELECT COALESCE((
        SELECT CASE WHEN hashtextextended(o."key"::text, 0) = k.key THEN o."id" END
        FROM ONLY "public"."outbox" AS o
        WHERE hashtextextended(o."key"::text, 0) >= k.key AND (hashtextextended(o."key"::text, 0), o."id") <= (k.key, 9223372036854775807)
          AND o."status" = 'FAILED'
        ORDER BY hashtextextended(o."key"::text, 0), o."id"
        LIMIT 1), 9223372036854775807) AS upto OFFSET 0) AS h
    WHERE head.claimable AND h.upto > head.ordinal
), congestion AS MATERIALIZED (
    -- Most of the page is blocked, and more rows are due. The rest of the claim then comes from a
    -- scan of the keys.
    SELECT 2 * ((SELECT COALESCE(sum(d.found), 0) FROM page_keys AS d) +
                (SELECT count(*) FROM page AS p WHERE p.key IS NULL)) < 25
       AND @scan_keys::bool
       AND (@due_since::timestamptz > '-infinity'
            OR (SELECT count(*) FROM page) = 25) AS congested
), heads AS (
    -- The key scan: the first unresolved row of each next key, however many rows the key has.
    (SELECT hashtextextended(o."key"::text, 0) AS key, o."id" AS ordinal, o."status" = ANY ('{"READY","INPROGRESS"}')
      AND (o."status" <> 'INPROGRESS' OR o."attempts" < 2)
      AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp() AS claimable, 1 AS nth
     FROM ONLY "public"."outbox" AS o
     WHERE (SELECT congested FROM congestion) AND o."status" = ANY ('{"READY","INPROGRESS"}')
       AND hashtextextended(o."key"::text, 0) >= COALESCE(@start_key::text::int8,
               (SELECT hashtextextended(o."key"::text, 0) FROM ONLY "public"."outbox" AS o WHERE o."status" = ANY ('{"READY","INPROGRESS"}')
                ORDER BY hashtextextended(o."key"::text, 0), o."id" LIMIT 1))
     ORDER BY hashtextextended(o."key"::text, 0), o."id"
     LIMIT 1)
    UNION ALL
    SELECT n.key, n.ordinal, n.claimable, h.nth + 1
    FROM heads AS h
    CROSS JOIN LATERAL (
        SELECT hashtextextended(o."key"::text, 0) AS key, o."id" AS ordinal, o."status" = ANY ('{"READY","INPROGRESS"}')
      AND (o."status" <> 'INPROGRESS' OR o."attempts" < 2)
      AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp() AS claimable
        FROM ONLY "public"."outbox" AS o
        WHERE o."status" = ANY ('{"READY","INPROGRESS"}') AND hashtextextended(o."key"::text, 0) > h.key
        ORDER BY hashtextextended(o."key"::text, 0), o."id"
        LIMIT 1
    ) AS n
    WHERE h.nth <= 500
), scanned_keys AS MATERIALIZED (
    -- The scanned keys that are not blocked.
    SELECT w.* FROM (
        SELECT h.key, h.ordinal, h.nth, COALESCE((
            SELECT CASE WHEN hashtextextended(o."key"::text, 0) = h.key THEN o."id" END
            FROM ONLY "public"."outbox" AS o
            WHERE hashtextextended(o."key"::text, 0) >= h.key AND (hashtextextended(o."key"::text, 0), o."id") <= (h.key, 9223372036854775807)
              AND o."status" = 'FAILED'
            ORDER BY hashtextextended(o."key"::text, 0), o."id"
            LIMIT 1), 9223372036854775807) AS upto
        FROM heads AS h
        WHERE h.claimable AND h.nth <= 500
        OFFSET 0
    ) AS w
    WHERE w.upto > w.ordinal
    LIMIT 25
), next_scan AS MATERIALIZED (
    -- Where the next key scan starts. NULL is the first key.
    SELECT CASE WHEN (SELECT congested FROM congestion) THEN
        (SELECT h.key::text FROM heads AS h
         WHERE h.nth > (SELECT CASE WHEN count(*) = 25
                                    THEN max(w.nth) ELSE 500 END FROM scanned_keys AS w)
         LIMIT 1)
        ELSE @start_key::text END AS key
), key_limits AS MATERIALIZED (
    -- Per key, the last row and the number of rows to take.
    SELECT k.key, max(k.upto) AS upto, max(k.max_rows) AS max_rows
    FROM (SELECT d.key, d.upto, 25 AS max_rows FROM page_keys AS d
          UNION ALL
          SELECT w.key, w.upto, GREATEST(25 / (SELECT count(*) FROM scanned_keys), 1) FROM scanned_keys AS w) AS k
    GROUP BY k.key
), keyless_scanned AS MATERIALIZED (
    -- The key scan never meets rows without a key, so they get half of a congested claim.
    SELECT w.id
    FROM (SELECT o."id" AS id,
                 o."status" = ANY ('{"READY","INPROGRESS"}')
      AND (o."status" <> 'INPROGRESS' OR o."attempts" < 2)
      AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp() AS claimable
          FROM ONLY "public"."outbox" AS o
          WHERE (SELECT congested FROM congestion) AND @due_since::timestamptz = '-infinity'
            AND hashtextextended(o."key"::text, 0) IS NULL AND o."status" = ANY ('{"READY","INPROGRESS"}')
          ORDER BY hashtextextended(o."key"::text, 0), o."id"
          LIMIT 500) AS w
    WHERE w.claimable
    LIMIT 13
), keyless AS MATERIALIZED (
    SELECT p.id FROM page AS p WHERE p.key IS NULL
    UNION
    SELECT w.id FROM keyless_scanned AS w
), keyless_locked AS MATERIALIZED (
    SELECT o."id" AS id,
           o."status" = 'INPROGRESS' AS reclaimed
    FROM ONLY "public"."outbox" AS o
    WHERE o."id" = ANY (ARRAY(SELECT u.id FROM keyless AS u))
      AND (o."status"::text || '') = ANY ('{"READY","INPROGRESS"}')
      AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp()
    FOR UPDATE OF o SKIP LOCKED
), prefixes AS MATERIALIZED (
    -- Per key, the unresolved rows from its first up to one that cannot be claimed, whatever their
    -- due times. The inner limit keeps this a lookup per key. The outer limit cuts by order, which
    -- leaves prefixes.
    SELECT r.id AS id, r.key::text AS key, r.ordinal AS ordinal
    FROM key_limits AS t
    CROSS JOIN LATERAL (
        SELECT n.*, bool_and(n.claimable) OVER (ORDER BY n.key, n.ordinal) AS follows
        FROM (SELECT o."id" AS id, hashtextextended(o."key"::text, 0) AS key, o."id" AS ordinal,
                     (o."status" = ANY ('{"READY","INPROGRESS"}')
      AND (o."status" <> 'INPROGRESS' OR o."attempts" < 2)
      AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp()) IS TRUE AS claimable
              FROM ONLY "public"."outbox" AS o
              WHERE hashtextextended(o."key"::text, 0) >= t.key AND (hashtextextended(o."key"::text, 0), o."id") <= (t.key, t.upto)
                AND o."status" = ANY ('{"READY","INPROGRESS"}')
              ORDER BY hashtextextended(o."key"::text, 0), o."id"
              LIMIT t.max_rows) AS n
    ) AS r
    WHERE r.follows
    ORDER BY r.ordinal
    LIMIT (SELECT 25 - count(*) FROM keyless_locked)
), locked AS MATERIALIZED (
    -- Checks each row again: its last owner may have settled or renewed it during this statement.
    SELECT o."id" AS id, (hashtextextended(o."key"::text, 0))::text AS key, o."id" AS ordinal,
           o."status" = 'INPROGRESS' AS reclaimed
    FROM ONLY "public"."outbox" AS o
    WHERE o."id" = ANY (ARRAY(SELECT c.id FROM prefixes AS c))
      AND (o."status"::text || '') = ANY ('{"READY","INPROGRESS"}')
      AND (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp()
    FOR UPDATE OF o SKIP LOCKED
), skipped AS MATERIALIZED (
    -- A row that could not be locked ends the prefix of its key.
    SELECT COALESCE(jsonb_object_agg(g.key, g.first), '{}') AS firsts
    FROM (SELECT c.key, min(c.ordinal) AS first
          FROM prefixes AS c
          WHERE NOT COALESCE((SELECT jsonb_object_agg(l.id::text, true) FROM locked AS l)
                             ? (c.id::text), false)
          GROUP BY c.key) AS g
), keyed AS MATERIALIZED (
    SELECT l.id, l.reclaimed FROM locked AS l
    WHERE COALESCE(((SELECT firsts FROM skipped) -> l.key)::int8 > l.ordinal, true)
), taken AS (
UPDATE ONLY "public"."outbox" AS o
SET "lease_until" = statement_timestamp() + @lease::interval,
    "status" = 'INPROGRESS',
    "generation" = COALESCE(o."generation", 0) + 1,
    "attempts" = LEAST(COALESCE(o."attempts", 0), 32766)
        + (CASE WHEN (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" END) <@ (SELECT @outages::text::tstzmultirange) THEN 0 ELSE 1 END),
    "claim_token" = (SELECT @token::text::uuid)
WHERE o."id" = ANY (ARRAY(SELECT f.id FROM keyless_locked AS f UNION ALL SELECT k.id FROM keyed AS k))
RETURNING o."id" AS id, o."generation"::int8 AS generation, o."attempts"::int8 AS attempts, o."next_attempt_at" AS due,
          COALESCE(octet_length(o."payload"), 0) AS bytes, NULL::text AS partition, pg_current_xact_id()::xid AS version,
          (SELECT CASE WHEN count(*) = 25 AND NOT (SELECT congested FROM congestion)
                       THEN max(p.due) ELSE statement_timestamp() END FROM page AS p) AS watermark,
          COALESCE((SELECT jsonb_object_agg(w.id::text, true)
                    FROM (SELECT f.id, f.reclaimed FROM keyless_locked AS f UNION ALL SELECT k.id, k.reclaimed FROM keyed AS k) AS w WHERE w.reclaimed)
                   ? o."id"::text, false) AS reclaimed,
          o."id"::int8 AS ordinal
)
-- The join returns the position of the key scan even if nothing was claimed.
SELECT t.*, w.key AS next_key,
       (SELECT congested FROM congestion) OR (SELECT count(*) FROM page) = 25
           AND NOT EXISTS (SELECT FROM keyless_locked) AND NOT EXISTS (SELECT FROM keyed) AS congested
FROM next_scan AS w LEFT JOIN taken AS t ON true;

/* relayfleet:claim_poison */
WITH head AS MATERIALIZED (
    SELECT o."attempts" AS attempts
    FROM ONLY "public"."outbox" AS o
    WHERE o."status" = 'INPROGRESS'
      AND o."attempts" >= 2
      AND o."lease_until" <= statement_timestamp()
      AND (SELECT true FROM ONLY "public"."outbox" AS e
           WHERE hashtextextended(e."key"::text, 0) = hashtextextended(o."key"::text, 0) AND e."id" < o."id"
             AND e."status" = ANY ('{"READY","INPROGRESS"}')
           ORDER BY hashtextextended(e."key"::text, 0) DESC, e."id" DESC LIMIT 1) IS NULL
      AND NOT EXISTS (SELECT FROM ONLY "public"."outbox" AS e
                      WHERE hashtextextended(e."key"::text, 0) = hashtextextended(o."key"::text, 0) AND e."id" < o."id"
                        AND e."status" = 'FAILED')
    ORDER BY o."attempts" DESC, o."lease_until", o."id"
    LIMIT 1
), candidate AS MATERIALIZED (
    SELECT o."id" AS id, o."lease_until" AS due
    FROM ONLY "public"."outbox" AS o
    WHERE o."status" = 'INPROGRESS'
      AND o."attempts" >= 2
      AND o."attempts" = (SELECT attempts FROM head)
      AND o."lease_until" <= statement_timestamp()
      AND (SELECT true FROM ONLY "public"."outbox" AS e
           WHERE hashtextextended(e."key"::text, 0) = hashtextextended(o."key"::text, 0) AND e."id" < o."id"
             AND e."status" = ANY ('{"READY","INPROGRESS"}')
           ORDER BY hashtextextended(e."key"::text, 0) DESC, e."id" DESC LIMIT 1) IS NULL
      AND NOT EXISTS (SELECT FROM ONLY "public"."outbox" AS e
                      WHERE hashtextextended(e."key"::text, 0) = hashtextextended(o."key"::text, 0) AND e."id" < o."id"
                        AND e."status" = 'FAILED')
    ORDER BY o."lease_until", o."id"
    LIMIT (SELECT CASE WHEN attempts >= @max_attempts::int8 THEN 1
                       ELSE GREATEST(25 >> LEAST(attempts - 1, 30)::int4, 1) END
           FROM head)
    FOR UPDATE SKIP LOCKED
)
UPDATE ONLY "public"."outbox" AS o
SET
    "generation" = COALESCE(o."generation", 0) + 1,
    "attempts" = LEAST(COALESCE(o."attempts", 0), 32766)
        + (CASE WHEN (CASE WHEN o."status" = 'INPROGRESS' THEN o."lease_until" END) <@ (SELECT @outages::text::tstzmultirange) THEN 0 ELSE 1 END),
    "claim_token" = (CASE WHEN (SELECT count(*) FROM candidate) = 1
        THEN @isolated_token::text ELSE @token::text END)::uuid,
    "lease_until" = statement_timestamp() + @lease::interval
FROM candidate AS c
WHERE o."id" = c.id
RETURNING o."id" AS id, o."generation"::int8 AS generation, o."attempts"::int8 AS attempts, o."next_attempt_at" AS due,
          COALESCE(octet_length(o."payload"), 0) AS bytes, NULL::text AS partition, pg_current_xact_id()::xid AS version,
          (SELECT min(w.due) FROM candidate AS w) AS watermark,
          true AS reclaimed;

/* relayfleet:drain_left */
WITH waiting AS MATERIALIZED (
    SELECT k.id, k.due FROM (
        SELECT DISTINCT ON (hashtextextended(o."key"::text, 0)) o."id" AS id, CASE WHEN o."status" = 'INPROGRESS' THEN '-infinity' ELSE o."next_attempt_at" END AS due, hashtextextended(o."key"::text, 0) AS key, o."id" AS number
        FROM ONLY "public"."outbox" AS o
        WHERE o."status" = ANY ('{"READY","INPROGRESS"}') AND hashtextextended(o."key"::text, 0) IS NOT NULL AND (o."id" <= @highest::int8) IS TRUE
        ORDER BY hashtextextended(o."key"::text, 0), o."id") AS k
    WHERE (k.number > (
        SELECT o."id" FROM ONLY "public"."outbox" AS o
        WHERE o."status" = 'FAILED' AND hashtextextended(o."key"::text, 0) BETWEEN k.key AND k.key
        ORDER BY hashtextextended(o."key"::text, 0), o."id" LIMIT 1)) IS NOT TRUE
    UNION ALL
    SELECT o."id" AS id, CASE WHEN o."status" = 'INPROGRESS' THEN '-infinity' ELSE o."next_attempt_at" END AS due FROM ONLY "public"."outbox" AS o
    WHERE o."status" = ANY ('{"READY","INPROGRESS"}') AND hashtextextended(o."key"::text, 0) IS NULL AND (o."id" <= @highest::int8) IS TRUE
), due AS MATERIALIZED (
    SELECT w.id FROM waiting AS w WHERE w.due <= statement_timestamp() LIMIT 10000
)
SELECT d.id::text AS id, true AS is_due FROM due AS d
UNION ALL
(SELECT w.id::text, false FROM waiting AS w
 WHERE (SELECT count(*) FROM due) < 10000 AND (w.due <= statement_timestamp()) IS NOT TRUE
 ORDER BY w.due LIMIT 10000);

/* relayfleet:key_indexes */
SELECT COALESCE(bool_or(a.attname = @column::text), false) AS plain,
       count(*) FILTER (WHERE pg_get_indexdef(i.indexrelid, 1, true) LIKE '%hashtextextended(%') AS hashed
FROM pg_index AS i
LEFT JOIN pg_attribute AS a ON a.attrelid = i.indrelid AND a.attnum = i.indkey[0]
WHERE i.indrelid = '"public"."outbox"'::regclass AND i.indisvalid;

/* relayfleet:lock_ordered */
SELECT pg_advisory_xact_lock(
    (1919249775::int8 << 32)
    | '"public"."outbox"'::regclass::oid::int8);

/* relayfleet:replay_list */
SELECT k.tableoid, k.tid, k.id, k.partition, k.event_id, k.topic, k.key, k.error, k.size, k.headers, k.payload, k.attempts, k.created_at, k.failed_at,
       CASE WHEN 'blocked' <> ALL (@omitted::text[])
            THEN LEAST(sum(b.blocked) OVER (PARTITION BY k.ordering_key ORDER BY k.number DESC), 10000)::int8 END AS blocked
FROM (
SELECT l.*, lead(l.number, 1, 9223372036854775807) OVER (PARTITION BY l.ordering_key ORDER BY l.number) AS next_number
FROM (
SELECT o.tableoid, o.ctid AS tid,
       CASE WHEN 'id' <> ALL (@omitted::text[]) THEN o."id"::text
            ELSE encode(convert_to(o."id"::text, getdatabaseencoding()), 'escape') END AS id,
       CASE WHEN 'partition' <> ALL (@omitted::text[]) THEN NULL::text END AS partition,
       CASE WHEN 'event_id' <> ALL (@omitted::text[]) THEN o."event_id"::text END AS event_id,
       CASE WHEN 'topic' <> ALL (@omitted::text[]) THEN o."topic"::text END AS topic,
       CASE WHEN 'key' <> ALL (@omitted::text[]) THEN o."key"::text END AS key,
       CASE WHEN 'error' <> ALL (@omitted::text[]) THEN o."last_error"::text END AS error,
       CASE WHEN 'size' <> ALL (@omitted::text[]) THEN octet_length(o."payload") END AS size,
       CASE WHEN 'headers' <> ALL (@omitted::text[]) THEN o."headers"::text END AS headers,
       CASE WHEN 'payload' <> ALL (@omitted::text[]) THEN o."payload" END AS payload,
       CASE WHEN 'blocked' <> ALL (@omitted::text[]) THEN hashtextextended(o."key"::text, 0) END AS ordering_key,
       o."id"::int8 AS number,
       COALESCE(o."attempts"::int8, 0) AS attempts, CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END AS created_at, o."failed_at" AS failed_at
FROM ONLY "public"."outbox" AS o
WHERE o."status" = 'FAILED'
  AND (o."failed_at" < @before::timestamptz) IS NOT FALSE
  AND (@since::timestamptz IS NULL OR o."failed_at" >= @since::timestamptz)
  AND o."id" = ANY (@ids::int8[])
  AND (@keys::text[] IS NULL OR o."key"::text = ANY (@keys::text[]))
  AND (@topics::text[] IS NULL OR COALESCE(o."topic"::text, '') COLLATE "C" = ANY (@topics::text[]))
  AND (@error_pattern::text IS NULL OR o."last_error"::text LIKE @error_pattern::text ESCAPE '')
ORDER BY o."failed_at", o."id"
LIMIT @limit::int8
) AS l) AS k
CROSS JOIN LATERAL (
    SELECT count(*) AS blocked FROM (
        SELECT FROM ONLY "public"."outbox" AS o
        WHERE o."status" = ANY ('{"READY","INPROGRESS"}')
          AND hashtextextended(o."key"::text, 0) = ANY (ARRAY[k.ordering_key]) AND o."id" > k.number AND o."id" <= k.next_number
        ORDER BY hashtextextended(o."key"::text, 0), o."id" LIMIT 10000) AS w
) AS b
ORDER BY k.failed_at, k.number;

/* relayfleet:sequence_source */
SELECT q.seqrelid AS oid,
       format('%s.%I', c.relnamespace::regnamespace, c.relname) AS name,
       has_schema_privilege(c.relnamespace, 'USAGE') AND has_sequence_privilege(q.seqrelid, 'SELECT') AS readable,
       c.relnamespace::regnamespace::text AS schema,
       r.is_root AS of_root, s.automatic, s.computed, q.seqcache AS cache, q.seqincrement AS increment, q.seqcycle AS cycles,
       q.seqmin AS min, q.seqmax AS max
FROM (SELECT '"public"."outbox"'::regclass AS relation, true AS is_root
      UNION ALL
      SELECT l.relid, false FROM pg_partition_tree('"public"."outbox"'::regclass) AS l
      WHERE l.level > 0) AS r
JOIN pg_attribute AS a ON a.attrelid = r.relation AND a.attname = @column::text
CROSS JOIN LATERAL (
    SELECT d.objid AS sequence, d.deptype = 'i' AS automatic, false AS computed
    FROM pg_depend AS d
    WHERE d.refclassid = 'pg_class'::regclass
      AND d.refobjid = a.attrelid AND d.refobjsubid = a.attnum
      AND d.classid = 'pg_class'::regclass
    UNION ALL
    SELECT d.refobjid, true,
           pg_get_expr(f.adbin, f.adrelid) !~ '^[(]?nextval[(].*::regclass[)]([)]::[a-z]+)?$'
    FROM pg_attrdef AS f
    JOIN pg_depend AS d
      ON d.classid = 'pg_attrdef'::regclass AND d.objid = f.oid
         AND d.refclassid = 'pg_class'::regclass
    WHERE f.adrelid = a.attrelid AND f.adnum = a.attnum
) AS s
JOIN pg_sequence AS q ON q.seqrelid = s.sequence
JOIN pg_class AS c ON c.oid = q.seqrelid;

/* relayfleet:version */
SELECT v.version,
       (CASE WHEN @expected::text = ANY (ARRAY['', v.version]) THEN '0'
             ELSE 'relayfleet rolls back on purpose: the table has changed, and the relay reads its definition again' END)::int4 AS assertion
FROM (
    SELECT concat_ws(' ', t::oid,
        ARRAY(SELECT a.xmin FROM pg_attribute AS a
              WHERE a.attrelid = t AND a.attnum > 0 ORDER BY a.attnum),
        (SELECT sum(i.indexrelid::int8) FROM pg_index AS i
         WHERE i.indrelid = t AND i.indisvalid),
        (SELECT s.xmin FROM pg_sequence AS s WHERE s.seqrelid = '0'),
        (SELECT c.xmin FROM pg_class AS c WHERE c.oid = '0'),
        CASE WHEN row_security_active(t) THEN ARRAY(
            SELECT p.xmin FROM pg_policy AS p
            WHERE p.polrelid = t AND true = ANY (SELECT r = 0 OR pg_has_role(r, 'USAGE') FROM (SELECT unnest(p.polroles)) AS bound (r))
            ORDER BY p.polname) END) AS version
    FROM to_regclass('"public"."outbox"') AS t
    OFFSET 0
) AS v;

-- indexes
CREATE INDEX "outbox_ordered" ON "public"."outbox" (hashtextextended("key"::text, 0), "id") WHERE "status" = ANY ('{"READY","INPROGRESS"}');
CREATE INDEX "outbox_halted" ON "public"."outbox" (hashtextextended("key"::text, 0), "id") WHERE "status" = 'FAILED';
