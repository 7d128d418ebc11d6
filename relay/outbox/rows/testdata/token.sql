-- abandon, parameters 1 5
WITH candidate AS MATERIALIZED (
    SELECT o."event_id" AS id
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" OPERATOR(pg_catalog.=)  'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" OPERATOR(pg_catalog.>=) 2
      AND o."attempts" OPERATOR(pg_catalog.>=) $1::pg_catalog.int8
      AND o."lease_until" OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
      AND ((CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" END)
          OPERATOR(pg_catalog.<@) (SELECT $2::pg_catalog.text::pg_catalog.tstzmultirange)) IS NOT TRUE
      AND pg_catalog.substr(o."claim_token"::pg_catalog.text, 15, 1) OPERATOR(pg_catalog.=) '8'
    LIMIT 500
    FOR UPDATE SKIP LOCKED
)
UPDATE ONLY "public"."delivery_outbox" AS o
SET "status" = 'FAILED', "lease_until" = NULL,
    "last_error" = pg_catalog.left('abandoned: its relays ended, or could record no outcome, while they held this event, the last one while it held nothing else; it may have been published', 500),
    "next_attempt_at" = pg_catalog.statement_timestamp()
FROM candidate AS c
WHERE o."event_id" OPERATOR(pg_catalog.=) c.id;

-- backlog, parameters
WITH due AS MATERIALIZED (
    SELECT  o."claim_token" IS NOT NULL AS claimed, o."created_at" AS created,
           (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) AS since
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" OPERATOR(pg_catalog.=) ANY ('{"PENDING"}')
      AND ( o."claim_token" IS NULL OR o."attempts" OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
    ORDER BY (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
    LIMIT 10000
), later AS MATERIALIZED (
    SELECT  o."claim_token" IS NOT NULL AS claimed, o."created_at" AS created
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" OPERATOR(pg_catalog.=) ANY ('{"PENDING"}')
      AND ( o."claim_token" IS NULL OR o."attempts" OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.>) pg_catalog.statement_timestamp()
    ORDER BY (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
    LIMIT 10000
), suspect AS MATERIALIZED (
    SELECT o."lease_until" AS since, o."created_at" AS created,
           o."lease_until" OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp() AS expired
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" OPERATOR(pg_catalog.=)  'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" OPERATOR(pg_catalog.>=) 2
    LIMIT 10000
), failed AS MATERIALIZED (
    SELECT FROM ONLY "public"."delivery_outbox" AS o WHERE o."status" OPERATOR(pg_catalog.=) 'FAILED' LIMIT 10000
)
SELECT pg_catalog.statement_timestamp() AS sampled_at,
       LEAST((SELECT pg_catalog.min(since) FROM due), (SELECT pg_catalog.min(since) FROM suspect WHERE expired)) AS oldest_eligible,
       LEAST((SELECT pg_catalog.min(created) FROM due), (SELECT pg_catalog.min(created) FROM later),
             (SELECT pg_catalog.min(created) FROM suspect)) AS oldest_unsent,
       LEAST((SELECT pg_catalog.count(*) FROM due) OPERATOR(pg_catalog.+) (SELECT pg_catalog.count(*) FROM suspect WHERE expired), 10000) AS eligible,
       LEAST((SELECT pg_catalog.count(*) FROM later WHERE claimed) OPERATOR(pg_catalog.+) (SELECT pg_catalog.count(*) FROM suspect WHERE NOT expired), 10000) AS in_flight,
       LEAST((SELECT pg_catalog.count(*) FROM due WHERE claimed) OPERATOR(pg_catalog.+) (SELECT pg_catalog.count(*) FROM suspect WHERE expired), 10000) AS expired_leases,
       (SELECT pg_catalog.count(*) FROM failed) AS failed,
       (SELECT COALESCE(pg_catalog.sum(s.n_tup_ins), 0)::pg_catalog.int8 FROM pg_catalog.pg_stat_user_tables AS s
        WHERE s.relid OPERATOR(pg_catalog.=) '"public"."delivery_outbox"'::pg_catalog.regclass
           OR s.relid OPERATOR(pg_catalog.=) ANY (
                  SELECT t.relid FROM pg_catalog.pg_partition_tree('"public"."delivery_outbox"'::pg_catalog.regclass) AS t)) AS inserted;

-- backlog_room, parameters
SELECT pg_catalog.pg_total_relation_size('"public"."delivery_outbox"'::pg_catalog.regclass)
           OPERATOR(pg_catalog.+) (SELECT COALESCE(pg_catalog.sum(pg_catalog.pg_total_relation_size(t.relid)), 0)::pg_catalog.int8
                                   FROM pg_catalog.pg_partition_tree('"public"."delivery_outbox"'::pg_catalog.regclass) AS t
                                   WHERE t.relid OPERATOR(pg_catalog.<>) '"public"."delivery_outbox"'::pg_catalog.regclass) AS table_bytes,
       LEAST(pg_catalog.current_setting('max_connections')::pg_catalog.int8
                 OPERATOR(pg_catalog.-) pg_catalog.current_setting('superuser_reserved_connections')::pg_catalog.int8
                 OPERATOR(pg_catalog.-) COALESCE(pg_catalog.current_setting('reserved_connections', true), '0')::pg_catalog.int8
                 OPERATOR(pg_catalog.-) s.server,
             NULLIF(d.datconnlimit, -1) OPERATOR(pg_catalog.-) s.database,
             NULLIF(r.rolconnlimit, -1) OPERATOR(pg_catalog.-) s.role) AS spare_connections
FROM pg_catalog.pg_database AS d
JOIN pg_catalog.pg_roles AS r ON r.rolname OPERATOR(pg_catalog.=) SESSION_USER
CROSS JOIN LATERAL (
    SELECT pg_catalog.count(*) AS server,
           pg_catalog.count(*) FILTER (WHERE a.datid OPERATOR(pg_catalog.=) d.oid) AS database,
           pg_catalog.count(*) FILTER (WHERE a.usesysid OPERATOR(pg_catalog.=) r.oid) AS role
    FROM pg_catalog.pg_stat_activity AS a
    WHERE a.usesysid IS NOT NULL
) AS s
WHERE d.datname OPERATOR(pg_catalog.=) pg_catalog.current_database();

-- claim, parameters 1 2 3 5
WITH candidate AS MATERIALIZED (
    SELECT o."event_id" AS id,
           (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) AS due,
            o."claim_token" IS NOT NULL AS reclaimed
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" OPERATOR(pg_catalog.=) ANY ('{"PENDING"}')
      AND ( o."claim_token" IS NULL OR o."attempts" OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
      AND (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.>=) $3::pg_catalog.timestamptz
      AND o."next_attempt_at" OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
    ORDER BY (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
    LIMIT 25
    FOR UPDATE SKIP LOCKED
)
UPDATE ONLY "public"."delivery_outbox" AS o
SET
    "attempts" = LEAST(COALESCE(o."attempts", 0), 32766) OPERATOR(pg_catalog.+) (CASE WHEN (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" END)
          OPERATOR(pg_catalog.<@) (SELECT $4::pg_catalog.text::pg_catalog.tstzmultirange)
          THEN 0 ELSE 1 END),
    "claim_token" = (SELECT $1::pg_catalog.text::pg_catalog.text),
    "lease_until" = pg_catalog.statement_timestamp() OPERATOR(pg_catalog.+) $2::pg_catalog.interval
WHERE o."event_id" OPERATOR(pg_catalog.=) ANY (ARRAY(SELECT c.id FROM candidate AS c))
RETURNING o."event_id", 0::pg_catalog.int8, o."attempts"::pg_catalog.int8, o."next_attempt_at",
          COALESCE(pg_catalog.octet_length(o."payload"::pg_catalog.text), 0), NULL::pg_catalog.text,
          (SELECT pg_catalog.min(w.due) FROM candidate AS w),
          COALESCE((SELECT pg_catalog.jsonb_object_agg(w.id::pg_catalog.text, true) FROM candidate AS w WHERE w.reclaimed)
                   OPERATOR(pg_catalog.?) o."event_id"::pg_catalog.text, false);

-- claimed_until, parameters 1
SELECT pg_catalog.statement_timestamp(), GREATEST((
    SELECT pg_catalog.max(o."lease_until")
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" OPERATOR(pg_catalog.=) ANY ('{"PENDING"}')
      AND ( o."claim_token" IS NULL OR o."attempts" OPERATOR(pg_catalog.<) 2)
      AND (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.>) pg_catalog.statement_timestamp()
      AND (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
          OPERATOR(pg_catalog.<=) (pg_catalog.statement_timestamp() OPERATOR(pg_catalog.+) '1 hour'::pg_catalog.interval)
      AND  o."claim_token" IS NOT NULL
      AND pg_catalog.left(o."claim_token"::pg_catalog.text, 8) IS DISTINCT FROM $1::pg_catalog.text
), (
    SELECT pg_catalog.max(o."lease_until")
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" OPERATOR(pg_catalog.=)  'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" OPERATOR(pg_catalog.>=) 2
      AND o."lease_until" OPERATOR(pg_catalog.>) pg_catalog.statement_timestamp()
      AND o."lease_until" OPERATOR(pg_catalog.<=) (pg_catalog.statement_timestamp() OPERATOR(pg_catalog.+) '1 hour'::pg_catalog.interval)
      AND pg_catalog.left(o."claim_token"::pg_catalog.text, 8) IS DISTINCT FROM $1::pg_catalog.text
));

-- durable, parameters
SELECT pg_catalog.statement_timestamp(),
       pg_catalog.pg_postmaster_start_time()::pg_catalog.text,
       EXISTS (
           SELECT FROM ONLY "public"."delivery_outbox" AS o
           WHERE o."status" OPERATOR(pg_catalog.=)  'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" OPERATOR(pg_catalog.>=) 2
             AND o."lease_until" OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()),
       CASE WHEN pg_catalog.current_setting('synchronous_commit') OPERATOR(pg_catalog.=) ANY ('{on,remote_apply}') THEN ''
            ELSE pg_catalog.set_config('synchronous_commit', 'on', true)
       END;

-- read, parameters 1 2
SELECT o."event_id", NULL::pg_catalog.text, o."event_id"::pg_catalog.text, NULL::pg_catalog.text, o."aggregate_key"::pg_catalog.text,
       o."payload"::pg_catalog.text, NULL::pg_catalog.text, o."created_at",
       'text/plain; charset=utf-8'::pg_catalog.text, NULL::pg_catalog.text[]
FROM ONLY "public"."delivery_outbox" AS o
WHERE o."event_id" OPERATOR(pg_catalog.=) ANY ($2::pg_catalog.text[])
  AND o."claim_token" OPERATOR(pg_catalog.=) (SELECT $1::pg_catalog.text::pg_catalog.text);

-- recover, parameters 1 2 3
UPDATE ONLY "public"."delivery_outbox" AS o
SET  "lease_until" = NULL,
    "attempts" = GREATEST(o."attempts" OPERATOR(pg_catalog.-) 1, 0),
    "claim_token" = NULL
WHERE o."status" OPERATOR(pg_catalog.=) ANY ('{"PENDING"}')
      AND ( o."claim_token" IS NULL OR o."attempts" OPERATOR(pg_catalog.<) 2)
  AND (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
      OPERATOR(pg_catalog.>) (pg_catalog.statement_timestamp() OPERATOR(pg_catalog.+) $2::pg_catalog.interval)
  AND (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
      OPERATOR(pg_catalog.<=) (pg_catalog.statement_timestamp() OPERATOR(pg_catalog.+) $3::pg_catalog.interval)
  AND (o."status"::pg_catalog.text OPERATOR(pg_catalog.||) '') OPERATOR(pg_catalog.=) 'PENDING'
  AND o."claim_token" OPERATOR(pg_catalog.=) $1::pg_catalog.text::pg_catalog.text
  AND o."lease_until" OPERATOR(pg_catalog.>) pg_catalog.clock_timestamp();

-- recover_suspects, parameters 1 2 3
UPDATE ONLY "public"."delivery_outbox" AS o
SET  "lease_until" = NULL,
    "attempts" = GREATEST(o."attempts" OPERATOR(pg_catalog.-) 1, 0),
    "claim_token" = NULL
WHERE o."status" OPERATOR(pg_catalog.=)  'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" OPERATOR(pg_catalog.>=) 2
  AND o."lease_until" OPERATOR(pg_catalog.>) (pg_catalog.statement_timestamp() OPERATOR(pg_catalog.+) $2::pg_catalog.interval)
  AND o."lease_until" OPERATOR(pg_catalog.<=) (pg_catalog.statement_timestamp() OPERATOR(pg_catalog.+) $3::pg_catalog.interval)
  AND o."claim_token" OPERATOR(pg_catalog.=) $1::pg_catalog.text::pg_catalog.text
  AND o."lease_until" OPERATOR(pg_catalog.>) pg_catalog.clock_timestamp();

-- referenced, parameters
SELECT c.conname::pg_catalog.text
FROM pg_catalog.pg_constraint AS c
WHERE c.contype OPERATOR(pg_catalog.=) 'f'
  AND c.confrelid OPERATOR(pg_catalog.=) '"public"."delivery_outbox"'::pg_catalog.regclass
ORDER BY c.conname
LIMIT 10;

-- refused, parameters 2
SELECT o."event_id", NULL::pg_catalog.text, o."status"::pg_catalog.text, 0::pg_catalog.int8, o."claim_token"::pg_catalog.text,
       o."attempts"::pg_catalog.int8
FROM ONLY "public"."delivery_outbox" AS o
WHERE o."event_id" OPERATOR(pg_catalog.=) ANY ($1::pg_catalog.text[]);

-- release, parameters 1 2 5
UPDATE ONLY "public"."delivery_outbox" AS o
SET  "lease_until" = NULL,
    "claim_token" = NULL,
    "attempts" = GREATEST(o."attempts" OPERATOR(pg_catalog.-) 1, 0),
    "next_attempt_at" = CASE WHEN $3::pg_catalog.bool THEN pg_catalog.statement_timestamp() ELSE o."next_attempt_at" END
WHERE o."event_id" OPERATOR(pg_catalog.=) ANY ($2::pg_catalog.text[])
  AND (o."status"::pg_catalog.text OPERATOR(pg_catalog.||) '') OPERATOR(pg_catalog.=) 'PENDING'
  AND o."claim_token" OPERATOR(pg_catalog.=) (SELECT $1::pg_catalog.text::pg_catalog.text)
  AND o."lease_until" OPERATOR(pg_catalog.>) pg_catalog.clock_timestamp();

-- renew, parameters 1 2 5
UPDATE ONLY "public"."delivery_outbox" AS o
SET "lease_until" = pg_catalog.clock_timestamp() OPERATOR(pg_catalog.+) $3::pg_catalog.interval
WHERE o."event_id" OPERATOR(pg_catalog.=) ANY ($2::pg_catalog.text[])
  AND (o."status"::pg_catalog.text OPERATOR(pg_catalog.||) '') OPERATOR(pg_catalog.=) 'PENDING'
  AND o."claim_token" OPERATOR(pg_catalog.=) (SELECT $1::pg_catalog.text::pg_catalog.text)
  AND o."lease_until" OPERATOR(pg_catalog.>) pg_catalog.clock_timestamp();

-- replay, parameters 1 2 5 6 7
WITH replayed AS (
    UPDATE ONLY "public"."delivery_outbox" AS o
    SET "status" = 'PENDING', "lease_until" = NULL,
        "claim_token" = NULL,
        "attempts" = 0,
        "next_attempt_at" = pg_catalog.statement_timestamp()
    WHERE o."event_id" OPERATOR(pg_catalog.=) ANY ($2::pg_catalog.text[])
      AND (o."status"::pg_catalog.text OPERATOR(pg_catalog.||) '') OPERATOR(pg_catalog.=) 'FAILED'
      AND (o."next_attempt_at" OPERATOR(pg_catalog.<) $3::pg_catalog.timestamptz) IS NOT FALSE
      AND (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay OPERATOR(pg_catalog.=) $1::pg_catalog.bytea AND r.outbox OPERATOR(pg_catalog.=) '"public"."delivery_outbox"'::pg_catalog.regclass
        AND r.event OPERATOR(pg_catalog.=) COALESCE(o."event_id"::pg_catalog.text, o."event_id"::pg_catalog.text)
        AND r.id OPERATOR(pg_catalog.=) o."event_id"::pg_catalog.text) IS NULL
    RETURNING o."event_id" AS id, NULL::pg_catalog.text AS part, COALESCE(o."event_id"::pg_catalog.text, o."event_id"::pg_catalog.text) AS event, o."last_error"::pg_catalog.text AS error
), recorded AS (
    INSERT INTO "public"."relayfleet_replay" (replay, event, id, outbox, reason, requested_by, previous_error)
    SELECT $1::pg_catalog.bytea, d.event, d.id::pg_catalog.text, '"public"."delivery_outbox"'::pg_catalog.regclass, $4::pg_catalog.text, $5::pg_catalog.text, pg_catalog.min(d.error)
    FROM replayed AS d
    GROUP BY d.event, d.id
)
SELECT d.id, d.part FROM replayed AS d;

-- replay_begin, parameters 2 5
SELECT $2::pg_catalog.timestamptz OPERATOR(pg_catalog.>) pg_catalog.statement_timestamp(), c.oid IS NOT NULL,
       COALESCE(pg_catalog.has_schema_privilege(n.oid, 'USAGE') AND pg_catalog.has_table_privilege(c.oid, 'SELECT')
           AND pg_catalog.has_table_privilege(c.oid, 'INSERT'), false)
FROM pg_catalog.pg_namespace AS n
LEFT JOIN pg_catalog.pg_class AS c
    ON c.relnamespace OPERATOR(pg_catalog.=) n.oid AND c.relname OPERATOR(pg_catalog.=) 'relayfleet_replay'
       AND c.relkind OPERATOR(pg_catalog.=) ANY ('{r,p}'::pg_catalog."char"[])
WHERE n.nspname OPERATOR(pg_catalog.=) $1::pg_catalog.text;

-- replay_count, parameters 1 2 5 6 7 8
SELECT pg_catalog.count(*)
FROM (
    SELECT FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" OPERATOR(pg_catalog.=) 'FAILED'
  AND (o."next_attempt_at" OPERATOR(pg_catalog.<) $3::pg_catalog.timestamptz) IS NOT FALSE
  AND o."event_id" OPERATOR(pg_catalog.=) ANY ($2::pg_catalog.text[])
  AND ($4::pg_catalog.text[] IS NULL OR o."aggregate_key"::pg_catalog.text OPERATOR(pg_catalog.=) ANY ($4::pg_catalog.text[]))
  AND ($5::pg_catalog.text IS NULL OR o."last_error"::pg_catalog.text OPERATOR(pg_catalog.~~) pg_catalog.like_escape($5::pg_catalog.text, ''))
      AND (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay OPERATOR(pg_catalog.=) $1::pg_catalog.bytea AND r.outbox OPERATOR(pg_catalog.=) '"public"."delivery_outbox"'::pg_catalog.regclass
        AND r.event OPERATOR(pg_catalog.=) COALESCE(o."event_id"::pg_catalog.text, o."event_id"::pg_catalog.text)
        AND r.id OPERATOR(pg_catalog.=) o."event_id"::pg_catalog.text) IS NULL
    LIMIT $6::pg_catalog.int8
) AS remaining;

-- replay_find, parameters 1 2 5 6 7 8
SELECT o."event_id", NULL::pg_catalog.text
FROM ONLY "public"."delivery_outbox" AS o
WHERE o."status" OPERATOR(pg_catalog.=) 'FAILED'
  AND (o."next_attempt_at" OPERATOR(pg_catalog.<) $3::pg_catalog.timestamptz) IS NOT FALSE
  AND o."event_id" OPERATOR(pg_catalog.=) ANY ($2::pg_catalog.text[])
  AND ($4::pg_catalog.text[] IS NULL OR o."aggregate_key"::pg_catalog.text OPERATOR(pg_catalog.=) ANY ($4::pg_catalog.text[]))
  AND ($5::pg_catalog.text IS NULL OR o."last_error"::pg_catalog.text OPERATOR(pg_catalog.~~) pg_catalog.like_escape($5::pg_catalog.text, ''))
  AND (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay OPERATOR(pg_catalog.=) $1::pg_catalog.bytea AND r.outbox OPERATOR(pg_catalog.=) '"public"."delivery_outbox"'::pg_catalog.regclass
        AND r.event OPERATOR(pg_catalog.=) COALESCE(o."event_id"::pg_catalog.text, o."event_id"::pg_catalog.text)
        AND r.id OPERATOR(pg_catalog.=) o."event_id"::pg_catalog.text) IS NULL
ORDER BY o."next_attempt_at", o."event_id"
LIMIT $6::pg_catalog.int8;

-- replay_list, parameters 2 5 6 7 8
SELECT o."event_id", NULL::pg_catalog.text, o."event_id"::pg_catalog.text, NULL::pg_catalog.text, o."aggregate_key"::pg_catalog.text,
       o."attempts"::pg_catalog.int8, o."created_at", o."next_attempt_at", o."last_error"::pg_catalog.text,
       NULL::pg_catalog.text, pg_catalog.octet_length(o."payload"::pg_catalog.text), o."payload"::pg_catalog.text
FROM ONLY "public"."delivery_outbox" AS o
WHERE o."status" OPERATOR(pg_catalog.=) 'FAILED'
  AND (o."next_attempt_at" OPERATOR(pg_catalog.<) $2::pg_catalog.timestamptz) IS NOT FALSE
  AND o."event_id" OPERATOR(pg_catalog.=) ANY ($1::pg_catalog.text[])
  AND ($3::pg_catalog.text[] IS NULL OR o."aggregate_key"::pg_catalog.text OPERATOR(pg_catalog.=) ANY ($3::pg_catalog.text[]))
  AND ($4::pg_catalog.text IS NULL OR o."last_error"::pg_catalog.text OPERATOR(pg_catalog.~~) pg_catalog.like_escape($4::pg_catalog.text, ''))
ORDER BY o."next_attempt_at", o."event_id"
LIMIT $5::pg_catalog.int8;

-- replay_recorded, parameters 1
SELECT pg_catalog.count(*)
FROM "public"."relayfleet_replay" AS r
WHERE r.replay OPERATOR(pg_catalog.=) $1::pg_catalog.bytea AND r.outbox OPERATOR(pg_catalog.=) '"public"."delivery_outbox"'::pg_catalog.regclass;

-- replay_scan, parameters
SELECT pg_catalog.set_config('enable_seqscan', 'on', true), pg_catalog.set_config('enable_bitmapscan', 'on', true),
       pg_catalog.set_config('enable_sort', 'on', true), pg_catalog.set_config('enable_hashjoin', 'on', true);

-- retention, parameters 1
WITH old AS MATERIALIZED (
    SELECT o."event_id" AS id
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" OPERATOR(pg_catalog.=) ANY ('{"SENT"}')
      AND o."status" OPERATOR(pg_catalog.<>) ALL ('{"PENDING","FAILED"}')
      AND o."next_attempt_at" OPERATOR(pg_catalog.<) (pg_catalog.statement_timestamp() OPERATOR(pg_catalog.-) $1::pg_catalog.interval)
      AND (SELECT pg_catalog.pg_try_advisory_xact_lock(
              (1919249785::pg_catalog.int8 OPERATOR(pg_catalog.<<) 32)
              OPERATOR(pg_catalog.|) '"public"."delivery_outbox"'::pg_catalog.regclass::pg_catalog.oid::pg_catalog.int8))
    ORDER BY o."next_attempt_at"
    LIMIT 1000
    FOR UPDATE SKIP LOCKED
)
DELETE FROM ONLY "public"."delivery_outbox" AS o
USING old AS d
WHERE o."event_id" OPERATOR(pg_catalog.=) d.id;

-- settle_failed, parameters 1 2 5
UPDATE ONLY "public"."delivery_outbox" AS o
SET "status" = 'FAILED', "lease_until" = NULL,
    "last_error" = pg_catalog.left($3::pg_catalog.jsonb OPERATOR(pg_catalog.->>) o."event_id"::pg_catalog.text, 500),
    "next_attempt_at" = pg_catalog.statement_timestamp()
WHERE o."event_id" OPERATOR(pg_catalog.=) ANY ($2::pg_catalog.text[])
  AND (o."status"::pg_catalog.text OPERATOR(pg_catalog.||) '') OPERATOR(pg_catalog.=) 'PENDING'
  AND o."claim_token" OPERATOR(pg_catalog.=) (SELECT $1::pg_catalog.text::pg_catalog.text)
  AND o."lease_until" OPERATOR(pg_catalog.>) pg_catalog.clock_timestamp();

-- settle_retry, parameters 1 2 5 6
UPDATE ONLY "public"."delivery_outbox" AS o
SET  "lease_until" = NULL,
    "claim_token" = NULL,
    "last_error" = pg_catalog.left($4::pg_catalog.jsonb OPERATOR(pg_catalog.->>) o."event_id"::pg_catalog.text, 500),
    "next_attempt_at" = pg_catalog.clock_timestamp() OPERATOR(pg_catalog.+) (
        ($3::pg_catalog.jsonb OPERATOR(pg_catalog.->>) o."event_id"::pg_catalog.text)::pg_catalog.float8
        OPERATOR(pg_catalog.*) '1 microsecond'::pg_catalog.interval)
WHERE o."event_id" OPERATOR(pg_catalog.=) ANY ($2::pg_catalog.text[])
  AND (o."status"::pg_catalog.text OPERATOR(pg_catalog.||) '') OPERATOR(pg_catalog.=) 'PENDING'
  AND o."claim_token" OPERATOR(pg_catalog.=) (SELECT $1::pg_catalog.text::pg_catalog.text)
  AND o."lease_until" OPERATOR(pg_catalog.>) pg_catalog.clock_timestamp();

-- settle_sent, parameters 1 2
UPDATE ONLY "public"."delivery_outbox" AS o
SET "status" = 'SENT', "lease_until" = NULL, "next_attempt_at" = pg_catalog.statement_timestamp()
WHERE o."event_id" OPERATOR(pg_catalog.=) ANY ($2::pg_catalog.text[])
  AND (o."status"::pg_catalog.text OPERATOR(pg_catalog.||) '') OPERATOR(pg_catalog.=) 'PENDING'
  AND o."claim_token" OPERATOR(pg_catalog.=) (SELECT $1::pg_catalog.text::pg_catalog.text)
  AND o."lease_until" OPERATOR(pg_catalog.>) pg_catalog.clock_timestamp();

-- suspects, parameters 1 2 3 4 5
WITH head AS MATERIALIZED (
    SELECT o."attempts" AS tries
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" OPERATOR(pg_catalog.=)  'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" OPERATOR(pg_catalog.>=) 2
      AND o."lease_until" OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
    ORDER BY o."attempts" DESC, o."lease_until"
    LIMIT 1
), candidate AS MATERIALIZED (
    SELECT o."event_id" AS id, o."lease_until" AS due
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" OPERATOR(pg_catalog.=)  'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" OPERATOR(pg_catalog.>=) 2
      AND o."attempts" OPERATOR(pg_catalog.=) (SELECT tries FROM head)
      AND o."lease_until" OPERATOR(pg_catalog.<=) pg_catalog.statement_timestamp()
    ORDER BY o."lease_until"
    LIMIT (SELECT CASE WHEN tries OPERATOR(pg_catalog.>=) $4::pg_catalog.int8 THEN 1
                       ELSE GREATEST(25 OPERATOR(pg_catalog.>>) LEAST(tries OPERATOR(pg_catalog.-) 1, 30)::pg_catalog.int4, 1) END
           FROM head)
    FOR UPDATE SKIP LOCKED
)
UPDATE ONLY "public"."delivery_outbox" AS o
SET
    "attempts" = LEAST(COALESCE(o."attempts", 0), 32766) OPERATOR(pg_catalog.+) (CASE WHEN (CASE WHEN  o."claim_token" IS NOT NULL THEN o."lease_until" END)
          OPERATOR(pg_catalog.<@) (SELECT $5::pg_catalog.text::pg_catalog.tstzmultirange)
          THEN 0 ELSE 1 END),
    "claim_token" = (CASE WHEN (SELECT pg_catalog.count(*) FROM candidate) OPERATOR(pg_catalog.=) 1
        THEN $3::pg_catalog.text ELSE $1::pg_catalog.text END)::pg_catalog.text,
    "lease_until" = pg_catalog.statement_timestamp() OPERATOR(pg_catalog.+) $2::pg_catalog.interval
FROM candidate AS c
WHERE o."event_id" OPERATOR(pg_catalog.=) c.id
RETURNING o."event_id", 0::pg_catalog.int8, o."attempts"::pg_catalog.int8, o."next_attempt_at",
          COALESCE(pg_catalog.octet_length(o."payload"::pg_catalog.text), 0), NULL::pg_catalog.text,
          (SELECT pg_catalog.min(w.due) FROM candidate AS w),
          true;

-- uncharge, parameters 1 2 5
UPDATE ONLY "public"."delivery_outbox" AS o
SET "attempts" = o."attempts" OPERATOR(pg_catalog.-) 1
WHERE o."event_id" OPERATOR(pg_catalog.=) ANY ($2::pg_catalog.text[])
  AND (o."status"::pg_catalog.text OPERATOR(pg_catalog.||) '') OPERATOR(pg_catalog.=) 'PENDING'
  AND o."claim_token" OPERATOR(pg_catalog.=) (SELECT $1::pg_catalog.text::pg_catalog.text)
  AND o."lease_until" OPERATOR(pg_catalog.>) pg_catalog.clock_timestamp()
  AND o."attempts"::pg_catalog.text OPERATOR(pg_catalog.=) ($3::pg_catalog.jsonb OPERATOR(pg_catalog.->>) o."event_id"::pg_catalog.text)
  AND o."attempts" OPERATOR(pg_catalog.>) 0;

-- version, parameters 1
SELECT v.version,
       (CASE WHEN $1::pg_catalog.text OPERATOR(pg_catalog.=) ANY (ARRAY['', v.version]) THEN '0'
             ELSE 'the table has changed, and the relay reads its definition again' END)::pg_catalog.int4
FROM (
    SELECT pg_catalog.concat_ws(' ', t::pg_catalog.oid,
        ARRAY(SELECT a.xmin FROM pg_catalog.pg_attribute AS a
              WHERE a.attrelid OPERATOR(pg_catalog.=) t AND a.attnum OPERATOR(pg_catalog.>) 0 ORDER BY a.attnum)) AS version
    FROM pg_catalog.to_regclass('"public"."delivery_outbox"') AS t
    OFFSET 0
) AS v;

-- indexes
CREATE INDEX "delivery_outbox_queue" ON "public"."delivery_outbox"
    ((CASE WHEN  "claim_token" IS NOT NULL THEN "lease_until" ELSE "next_attempt_at" END))
    WHERE "status" = ANY ('{"PENDING"}') AND ( "claim_token" IS NULL OR "attempts" < 2);
CREATE INDEX "delivery_outbox_suspects" ON "public"."delivery_outbox" ("attempts" DESC, "lease_until")
    WHERE "status" =  'PENDING' AND "claim_token" IS NOT NULL AND "attempts" >= 2;
CREATE INDEX "delivery_outbox_failed" ON "public"."delivery_outbox" ("next_attempt_at") WHERE "status" = 'FAILED';
