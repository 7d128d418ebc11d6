/* relayfleet:audit_access */
WITH policy AS (
    SELECT p.polpermissive AS permissive, pg_get_expr(p.polqual, p.polrelid) = 'true' AS shows_all
    FROM pg_policy AS p
    WHERE p.polrelid = '"public"."delivery_outbox"'::regclass AND p.polcmd IN ('r', '*') AND p.polqual IS NOT NULL
      AND EXISTS (SELECT FROM unnest(p.polroles) AS r WHERE CASE WHEN r = 0 THEN true ELSE pg_has_role(r, 'USAGE') END)
)
SELECT row_security_active('"public"."delivery_outbox"'::regclass::oid)
           AND (NOT EXISTS (SELECT FROM policy WHERE permissive AND shows_all)
                OR EXISTS (SELECT FROM policy WHERE NOT permissive AND NOT shows_all)) AS rows_hidden,
       NULL::int8[] AS free_shards;

/* relayfleet:audit_head */
SELECT statement_timestamp() AS now, h.id, h.since, COALESCE(h.is_eligible, false) AS is_eligible, COALESCE(h.nth, 0) AS nth
FROM (SELECT) AS always
LEFT JOIN (
    SELECT d.* FROM (
        SELECT o."event_id"::text AS id, (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) AS since,
               true AS is_eligible,
               row_number() OVER (ORDER BY (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) ROWS UNBOUNDED PRECEDING) AS nth
        FROM ONLY "public"."delivery_outbox" AS o
        WHERE o."status" = ANY ('{"PENDING"}')
      AND (o."claim_token" IS NULL OR o."attempts" < 2)
      AND (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp()
          AND (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) >= @due_since::timestamptz
          AND o."next_attempt_at" <= statement_timestamp()
    ) AS d
    WHERE d.is_eligible OR d.nth = 10000
    LIMIT 1
) AS h ON true;

/* relayfleet:backlog */
WITH due AS MATERIALIZED (
    SELECT o."claim_token" IS NOT NULL AS claimed, CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END AS created,
           (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) AS since, hashtextextended(concat(o."event_id"), 0) AS id, starts_with(o."last_error"::text, 'postponed: ') AS is_postponed
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = ANY ('{"PENDING"}')
      AND (o."claim_token" IS NULL OR o."attempts" < 2)
      AND (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp()
    ORDER BY (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
    LIMIT 10000
), later AS MATERIALIZED (
    SELECT o."claim_token" IS NOT NULL AS claimed, CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END AS created, hashtextextended(concat(o."event_id"), 0) AS id,
           starts_with(o."last_error"::text, 'postponed: ') AS is_postponed
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = ANY ('{"PENDING"}')
      AND (o."claim_token" IS NULL OR o."attempts" < 2)
      AND (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) > statement_timestamp()
    ORDER BY (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
    LIMIT 10000
), poison AS MATERIALIZED (
    SELECT o."lease_until" AS since, CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END AS created,
           o."lease_until" <= statement_timestamp() AS expired, hashtextextended(concat(o."event_id"), 0) AS id
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = 'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" >= 2
    LIMIT 10000
), failed AS MATERIALIZED (
    SELECT FROM ONLY "public"."delivery_outbox" AS o WHERE o."status" = 'FAILED' LIMIT 10000
)
SELECT statement_timestamp() AS sampled_at,
       LEAST((SELECT min(CASE WHEN since > '1970-01-02 00:00+00' THEN since ELSE created END) FROM due),
             (SELECT min(CASE WHEN since > '1970-01-02 00:00+00' THEN since ELSE created END) FROM poison WHERE expired)) AS oldest_eligible,
       LEAST((SELECT min(created) FROM due), (SELECT min(created) FROM later),
             (SELECT min(created) FROM poison),
             (SELECT min(CASE WHEN since > '1970-01-02 00:00+00' THEN since ELSE created END) FROM due)) AS oldest_unsent,
       ARRAY(SELECT id FROM due WHERE since <= '1970-01-02 00:00+00') AS undated,
       ARRAY(SELECT id FROM due UNION ALL SELECT id FROM later UNION ALL SELECT id FROM poison) AS unsent,
       ARRAY(SELECT id FROM later WHERE is_postponed AND NOT claimed) AS postponed,
       LEAST((SELECT min(created) FROM due WHERE is_postponed), (SELECT min(created) FROM later WHERE is_postponed)) AS postponed_since,
       LEAST((SELECT count(*) FROM due) + (SELECT count(*) FROM poison WHERE expired), 10000) AS eligible,
       LEAST((SELECT count(*) FROM later WHERE claimed) + (SELECT count(*) FROM poison WHERE NOT expired), 10000) AS in_flight,
       LEAST((SELECT count(*) FROM due WHERE claimed) + (SELECT count(*) FROM poison WHERE expired), 10000) AS expired_leases,
       (SELECT count(*) FROM failed) AS failed,
       (SELECT COALESCE(sum(s.n_tup_ins), 0)::int8 FROM pg_stat_user_tables AS s
        WHERE s.relid = '"public"."delivery_outbox"'::regclass
           OR s.relid = ANY (
                  SELECT t.relid FROM pg_partition_tree('"public"."delivery_outbox"'::regclass) AS t)) AS inserted;

/* relayfleet:backlog_capacity */
SELECT pg_total_relation_size('"public"."delivery_outbox"'::regclass)
           + (SELECT COALESCE(sum(pg_total_relation_size(t.relid)), 0)::int8
              FROM pg_partition_tree('"public"."delivery_outbox"'::regclass) AS t
              WHERE t.relid <> '"public"."delivery_outbox"'::regclass) AS table_bytes,
       LEAST(current_setting('max_connections')::int8
                 - current_setting('superuser_reserved_connections')::int8
                 - COALESCE(current_setting('reserved_connections', true), '0')::int8
                 - s.server,
             NULLIF(d.datconnlimit, -1) - s.database,
             NULLIF(r.rolconnlimit, -1) - s.role) AS spare_connections
FROM pg_database AS d
JOIN pg_roles AS r ON r.rolname = SESSION_USER
CROSS JOIN LATERAL (
    SELECT count(*) AS server,
           count(*) FILTER (WHERE a.datid = d.oid) AS database,
           count(*) FILTER (WHERE a.usesysid = r.oid) AS role
    FROM pg_stat_activity AS a
    WHERE a.usesysid IS NOT NULL
) AS s
WHERE d.datname = current_database();

/* relayfleet:backlog_estimate */
WITH sample AS MATERIALIZED (
    SELECT LEAST(100, 100.0 * 1000 * current_setting('block_size')::int4 / GREATEST(sum(pg_relation_size(t.relid)), 1))::float4 AS percent
    FROM (SELECT '"public"."delivery_outbox"'::regclass AS relid
          UNION SELECT p.relid FROM pg_partition_tree('"public"."delivery_outbox"'::regclass) AS p) AS t
)
SELECT count(*) AS found, count(*) FILTER (WHERE o.ctid::text LIKE '%,1)') AS pages,
       (count(*) * 100 / (SELECT percent FROM sample))::int8 AS estimate
FROM ONLY "public"."delivery_outbox" AS o TABLESAMPLE SYSTEM ((SELECT percent FROM sample)) REPEATABLE (0)
WHERE o."status" = ANY ('{"PENDING"}') AND ((CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp() OR starts_with(o."last_error"::text, 'postponed: '));

/* relayfleet:backlog_failures */
SELECT encode(convert_to(left(COALESCE(o."last_error"::text, ''), 500), getdatabaseencoding()), 'escape') AS error
FROM ONLY "public"."delivery_outbox" AS o
WHERE o."status" = 'FAILED'
ORDER BY o."next_attempt_at"
LIMIT 10;

/* relayfleet:backlog_recount */
SELECT count(*) FROM (
    SELECT FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = ANY ('{"PENDING"}')
      AND (o."claim_token" IS NULL OR o."attempts" < 2)
      AND (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp()
    ORDER BY (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
    LIMIT 100000
) AS counted;

/* relayfleet:claim */
WITH candidate AS MATERIALIZED (
    SELECT o."event_id" AS id,
           (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) AS due,
           o."claim_token" IS NOT NULL AS reclaimed
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = ANY ('{"PENDING"}')
      AND (o."claim_token" IS NULL OR o."attempts" < 2)
      AND (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) <= statement_timestamp()
      AND (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) >= @due_since::timestamptz
      AND o."next_attempt_at" <= statement_timestamp()
    ORDER BY (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
    LIMIT 25
    FOR UPDATE SKIP LOCKED
)
UPDATE ONLY "public"."delivery_outbox" AS o
SET "lease_until" = statement_timestamp() + @lease::interval,
    "attempts" = LEAST(COALESCE(o."attempts", 0), 32766)
        + (CASE WHEN (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" END) <@ (SELECT @outages::text::tstzmultirange) THEN 0 ELSE 1 END),
    "claim_token" = (SELECT @token::text::text)
WHERE o."event_id" = ANY (ARRAY(SELECT c.id FROM candidate AS c))
RETURNING o."event_id" AS id, 0::int8 AS generation, o."attempts"::int8 AS attempts, o."next_attempt_at" AS due,
          COALESCE(octet_length(o."payload"::text), 0) AS bytes, NULL::text AS partition, pg_current_xact_id()::xid AS version,
          (SELECT min(w.due) FROM candidate AS w) AS watermark,
          COALESCE((SELECT jsonb_object_agg(w.id::text, true) FROM candidate AS w WHERE w.reclaimed)
                   ? o."event_id"::text, false) AS reclaimed;

/* relayfleet:claim_begin */
SELECT statement_timestamp() AS now,
       pg_postmaster_start_time()::text AS server_start,
       EXISTS (
           SELECT FROM ONLY "public"."delivery_outbox" AS o
           WHERE o."status" = 'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" >= 2
             AND o."lease_until" <= statement_timestamp()) AS poison_waiting,
       CASE WHEN current_setting('synchronous_commit') = ANY ('{on,remote_apply}') THEN ''
            ELSE set_config('synchronous_commit', 'on', true)
       END AS synchronous_commit;

/* relayfleet:claim_poison */
WITH head AS MATERIALIZED (
    SELECT o."attempts" AS attempts
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = 'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" >= 2
      AND o."lease_until" <= statement_timestamp()
    ORDER BY o."attempts" DESC, o."lease_until"
    LIMIT 1
), candidate AS MATERIALIZED (
    SELECT o."event_id" AS id, o."lease_until" AS due
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = 'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" >= 2
      AND o."attempts" = (SELECT attempts FROM head)
      AND o."lease_until" <= statement_timestamp()
    ORDER BY o."lease_until"
    LIMIT (SELECT CASE WHEN attempts >= @max_attempts::int8 THEN 1
                       ELSE GREATEST(25 >> LEAST(attempts - 1, 30)::int4, 1) END
           FROM head)
    FOR UPDATE SKIP LOCKED
)
UPDATE ONLY "public"."delivery_outbox" AS o
SET
    "attempts" = LEAST(COALESCE(o."attempts", 0), 32766)
        + (CASE WHEN (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" END) <@ (SELECT @outages::text::tstzmultirange) THEN 0 ELSE 1 END),
    "claim_token" = (CASE WHEN (SELECT count(*) FROM candidate) = 1
        THEN @isolated_token::text ELSE @token::text END)::text,
    "lease_until" = statement_timestamp() + @lease::interval
FROM candidate AS c
WHERE o."event_id" = c.id
RETURNING o."event_id" AS id, 0::int8 AS generation, o."attempts"::int8 AS attempts, o."next_attempt_at" AS due,
          COALESCE(octet_length(o."payload"::text), 0) AS bytes, NULL::text AS partition, pg_current_xact_id()::xid AS version,
          (SELECT min(w.due) FROM candidate AS w) AS watermark,
          true AS reclaimed;

/* relayfleet:claimed_until */
SELECT statement_timestamp() AS now, GREATEST((
    SELECT max(o."lease_until")
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = ANY ('{"PENDING"}')
      AND (o."claim_token" IS NULL OR o."attempts" < 2)
      AND (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) > statement_timestamp()
      AND (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) <= (statement_timestamp() + '1 hour'::interval)
      AND o."claim_token" IS NOT NULL
      AND left(o."claim_token"::text, 8) IS DISTINCT FROM @config_hash::text
), (
    SELECT max(o."lease_until")
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = 'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" >= 2
      AND o."lease_until" > statement_timestamp()
      AND o."lease_until" <= (statement_timestamp() + '1 hour'::interval)
      AND left(o."claim_token"::text, 8) IS DISTINCT FROM @config_hash::text
)) AS until;

/* relayfleet:discard */
WITH discarded AS (
    DELETE FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."event_id" = ANY (@ids::text[])
      AND (o."status" = 'FAILED') IS TRUE
      AND (o."next_attempt_at" < @before::timestamptz) IS NOT FALSE
      AND (@topics::text[] IS NULL OR COALESCE(NULL::text, '') COLLATE "C" = ANY (@topics::text[]))
      AND (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay = @replay::bytea AND r.outbox = '"public"."delivery_outbox"'::regclass
        AND r.event = COALESCE(o."event_id"::text, o."event_id"::text)
        AND r.id = o."event_id"::text) IS NULL
    RETURNING o."event_id" AS id, NULL::text AS partition, COALESCE(o."event_id"::text, o."event_id"::text) AS event,
              o."last_error"::text AS error, to_json(o.*) AS content
), recorded AS (
    INSERT INTO "public"."relayfleet_replay" (replay, event, id, outbox, reason, requested_by, previous_error, discarded_row, outbox_name)
    SELECT @replay::bytea, d.event, d.id::text, '"public"."delivery_outbox"'::regclass, @reason::text, @requested_by::text, min(d.error),
           CASE WHEN count(*) = 1 THEN (array_agg(d.content))[1] ELSE json_agg(d.content) END, '"public"."delivery_outbox"'
    FROM discarded AS d
    GROUP BY d.event, d.id
)
SELECT d.id, d.partition FROM discarded AS d;

/* relayfleet:drain_left */
WITH waiting AS MATERIALIZED (
    SELECT o."event_id" AS id, CASE WHEN o."claim_token" IS NOT NULL THEN '-infinity' ELSE o."next_attempt_at" END AS due FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = ANY ('{"PENDING"}')
      AND (o."claim_token" IS NULL OR o."attempts" < 2)
      AND (age(o.xmin) NOT BETWEEN 0 AND age(@next_transaction::xid) OR o."claim_token" IS NOT NULL
           OR o."attempts"::int8 > 0 OR 0::int8 > 0
           OR CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END BETWEEN '1970-01-02 00:00+00' AND @start::timestamptz) IS TRUE
    UNION ALL
    SELECT o."event_id" AS id, CASE WHEN o."claim_token" IS NOT NULL THEN '-infinity' ELSE o."next_attempt_at" END AS due FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = 'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" >= 2
      AND (age(o.xmin) NOT BETWEEN 0 AND age(@next_transaction::xid) OR o."claim_token" IS NOT NULL
           OR o."attempts"::int8 > 0 OR 0::int8 > 0
           OR CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END BETWEEN '1970-01-02 00:00+00' AND @start::timestamptz) IS TRUE
), due AS MATERIALIZED (
    SELECT w.id FROM waiting AS w WHERE w.due <= statement_timestamp() LIMIT 10000
)
SELECT d.id::text AS id, true AS is_due FROM due AS d
UNION ALL
(SELECT w.id::text, false FROM waiting AS w
 WHERE (SELECT count(*) FROM due) < 10000 AND (w.due <= statement_timestamp()) IS NOT TRUE
 ORDER BY w.due LIMIT 10000);

/* relayfleet:drain_start */
SELECT statement_timestamp() AS time, pg_snapshot_xmax(pg_current_snapshot())::xid AS next_transaction,
       NULL::int8 AS highest;

/* relayfleet:fail_poison */
WITH candidate AS MATERIALIZED (
    SELECT o."event_id" AS id
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = 'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" >= 2
      AND o."attempts" >= @max_attempts::int8
      AND o."lease_until" <= statement_timestamp()
      AND ((CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" END) <@ (SELECT @outages::text::tstzmultirange)) IS NOT TRUE
      AND substr(o."claim_token"::text, 15, 1) = '8'
    LIMIT 500
    FOR UPDATE SKIP LOCKED
)
UPDATE ONLY "public"."delivery_outbox" AS o
SET "status" = 'FAILED', "lease_until" = NULL,
    "last_error" = left('abandoned: relays repeatedly crashed or recorded no outcome, the last one while publishing this event alone; it may have been published', 500),
    "next_attempt_at" = statement_timestamp()
FROM candidate AS c
WHERE o."event_id" = c.id
RETURNING o."event_id"::text AS id, COALESCE(o."event_id"::text, '') AS event_id, o."attempts"::int8 AS attempts;

/* relayfleet:foreign_keys */
SELECT c.conname::text
FROM pg_constraint AS c
WHERE c.contype = 'f'
  AND c.confrelid = '"public"."delivery_outbox"'::regclass
ORDER BY c.conname
LIMIT 10;

/* relayfleet:mark_failed */
WITH locked AS MATERIALIZED (
    SELECT o."event_id" AS id, o."last_error"::text AS error
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."event_id" = ANY (@ids::text[])
      AND (o."status" = ANY ('{"PENDING"}')
           AND (o."claim_token" IS NOT NULL AND o."lease_until" > statement_timestamp()) IS NOT TRUE) IS TRUE
      AND (@topics::text[] IS NULL OR COALESCE(NULL::text, '') COLLATE "C" = ANY (@topics::text[]))
      AND (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay = @replay::bytea AND r.outbox = '"public"."delivery_outbox"'::regclass
        AND r.event = COALESCE(o."event_id"::text, o."event_id"::text)
        AND r.id = o."event_id"::text) IS NULL
    FOR NO KEY UPDATE OF o SKIP LOCKED
), replayed AS (
    UPDATE ONLY "public"."delivery_outbox" AS o
    SET "status" = 'FAILED', "lease_until" = NULL,
        "claim_token" = NULL,
        "next_attempt_at" = statement_timestamp(),
        "last_error" = left('marked as FAILED on request, because of its topic', 500)
    FROM locked AS c
    WHERE o."event_id" = ANY (ARRAY[c.id])
    RETURNING o."event_id" AS id, NULL::text AS partition, COALESCE(o."event_id"::text, o."event_id"::text) AS event, c.error
), recorded AS (
    INSERT INTO "public"."relayfleet_replay" (replay, event, id, outbox, reason, requested_by, previous_error, outbox_name)
    SELECT @replay::bytea, d.event, d.id::text, '"public"."delivery_outbox"'::regclass, @reason::text, @requested_by::text, min(d.error), '"public"."delivery_outbox"'
    FROM replayed AS d
    GROUP BY d.event, d.id
)
SELECT d.id, d.partition FROM replayed AS d;

/* relayfleet:own_table_use */
SELECT COALESCE(
    (SELECT max(t.replayed_at) FROM "public"."relayfleet_replay" AS t WHERE t.outbox = to_regclass('"public"."delivery_outbox"')),
    (SELECT max(t.replayed_at) FROM "public"."relayfleet_replay" AS t WHERE t.outbox_name = '"public"."delivery_outbox"')) AS used_at;

/* relayfleet:own_tables */
SELECT c.relname::text AS name, n.nspname::text AS schema,
       has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'INSERT')
           AND a.columns @> string_to_array(t.columns, ' ') AND a.may_read AS is_readable,
       'outbox_name' = ANY (a.columns) AS has_outbox_name
FROM unnest(@names::name[], @columns::text[]) AS t (name, columns)
JOIN pg_class AS c ON c.relname = t.name AND c.relkind IN ('r', 'p')
JOIN pg_namespace AS n ON n.oid = c.relnamespace AND n.nspname IN (@outbox_schema::name, @own_schema::name)
CROSS JOIN LATERAL (
    SELECT COALESCE(array_agg(attname::text), '{}') AS columns, bool_and(has_column_privilege(c.oid, attnum, 'SELECT')) AS may_read
    FROM pg_attribute
    WHERE attrelid = c.oid AND attname::text = ANY (string_to_array(t.columns, ' ') || 'outbox_name'::text)) AS a
ORDER BY c.relname, is_readable DESC, (has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'INSERT')) DESC, n.nspname = @own_schema::name;

/* relayfleet:read */
SELECT e.id, e.partition, e.event_id, e.topic, e.created_at, e.content_type, e.extra,
       CASE WHEN e.bytes <= @max_bytes::int8 THEN e.key END AS key,
       CASE WHEN e.bytes <= @max_bytes::int8 THEN e.payload END AS payload,
       CASE WHEN e.bytes <= @max_bytes::int8 THEN e.headers END AS headers,
       CASE WHEN e.bytes > @max_bytes::int8 THEN e.bytes END AS bytes
FROM (
    SELECT c.*, COALESCE(octet_length(c.payload), 0)::int8 + COALESCE(octet_length(c.key), 0)
                + COALESCE(octet_length(c.headers), 0) AS bytes
    FROM (
        SELECT o."event_id" AS id, NULL::text AS partition, o."event_id"::text AS event_id,
               NULL::text AS topic, o."aggregate_key"::text AS key,
               o."payload"::text AS payload,
               NULL::text AS headers,
               CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END AS created_at, 'text/plain; charset=utf-8'::text AS content_type, NULL::text[] AS extra
        FROM ONLY "public"."delivery_outbox" AS o
        WHERE o."event_id" = ANY (@ids::text[])
  AND o."claim_token" = (SELECT @fence::text::text)
        OFFSET 0) AS c
) AS e;

/* relayfleet:read_key */
SELECT o."event_id"::text AS event_id,
       CASE WHEN octet_length(o."aggregate_key"::text) <= @max_bytes::int8 THEN o."aggregate_key"::text END AS key,
       false AS compressed
FROM ONLY "public"."delivery_outbox" AS o
WHERE o."event_id" = ANY (@ids::text[])
  AND o."claim_token" = (SELECT @fence::text::text);

/* relayfleet:refund_attempt */
UPDATE ONLY "public"."delivery_outbox" AS o
SET "attempts" = o."attempts" - 1
WHERE o."event_id" = ANY (@ids::text[])
  AND (o."status"::text || '') = 'PENDING'
  AND o."claim_token" = (SELECT @fence::text::text)
  AND o."lease_until" > clock_timestamp()
  AND o."attempts"::text = (@attempts::jsonb ->> o."event_id"::text)
  AND o."attempts" > 0;

/* relayfleet:refusing_constraints */
SET CONSTRAINTS ALL IMMEDIATE;

/* relayfleet:refusing_fail */
WITH candidate AS MATERIALIZED (
    SELECT o."event_id" AS id
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o.ctid = ANY (@tids::text[]::tid[]) AND concat(o.tableoid, o.ctid, o.xmin) = ANY (@versions::text[])
    FOR UPDATE SKIP LOCKED
)
UPDATE ONLY "public"."delivery_outbox" AS o
SET "status" = 'FAILED', "lease_until" = NULL,
    "attempts" = LEAST(COALESCE(o."attempts", 0), 32765) + 1,
    "last_error" = left(@reason::text, 500),
    "next_attempt_at" = statement_timestamp()
FROM candidate AS c
WHERE o."event_id" = c.id;

/* relayfleet:refusing_suspects */
WITH candidate AS MATERIALIZED (
    SELECT o."event_id" AS id
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = 'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" >= 2
      AND o."lease_until" <= statement_timestamp()
    ORDER BY o."attempts" DESC, o."lease_until"
    LIMIT 2000
)
SELECT o.ctid::text AS tid, concat(o.tableoid, o.ctid, o.xmin) AS version,
       left(encode(convert_to(o."event_id"::text, getdatabaseencoding()), 'escape'), 256) AS id
FROM candidate AS c JOIN ONLY "public"."delivery_outbox" AS o ON o."event_id" = c.id;

/* relayfleet:refusing_trial */
WITH candidate AS MATERIALIZED (
    SELECT o."event_id" AS id
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o.ctid = ANY (@tids::text[]::tid[]) AND concat(o.tableoid, o.ctid, o.xmin) = ANY (@versions::text[])
    FOR UPDATE SKIP LOCKED
)
UPDATE ONLY "public"."delivery_outbox" AS o
SET "lease_until" = statement_timestamp() + @lease::interval,
    "attempts" = LEAST(COALESCE(o."attempts", 0), 32766)
        + (CASE WHEN (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" END) <@ (SELECT @outages::text::tstzmultirange) THEN 0 ELSE 1 END),
    "claim_token" = (SELECT @token::text::text)
FROM candidate AS c
WHERE o."event_id" = c.id
RETURNING o."event_id" AS id, 0::int8 AS generation, o."attempts"::int8 AS attempts, o."next_attempt_at" AS due,
          COALESCE(octet_length(o."payload"::text), 0) AS bytes, NULL::text AS partition, pg_current_xact_id()::xid AS version;

/* relayfleet:release */
UPDATE ONLY "public"."delivery_outbox" AS o
SET
    "lease_until" = NULL,
    "claim_token" = NULL,
    "attempts" = GREATEST(o."attempts" - 1, 0),
    "next_attempt_at" = CASE WHEN @due_now::bool THEN statement_timestamp() ELSE o."next_attempt_at" END
WHERE o."event_id" = ANY (@ids::text[])
  AND (o."status"::text || '') = 'PENDING'
  AND o."claim_token" = (SELECT @fence::text::text)
  AND o."lease_until" > clock_timestamp();

/* relayfleet:release_lost_claim */
UPDATE ONLY "public"."delivery_outbox" AS o
SET
    "lease_until" = NULL,
    "attempts" = GREATEST(o."attempts" - 1, 0),
    "claim_token" = NULL
WHERE o."status" = ANY ('{"PENDING"}')
      AND (o."claim_token" IS NULL OR o."attempts" < 2)
  AND (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) > (statement_timestamp() + @earliest::interval)
  AND (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) <= (statement_timestamp() + @latest::interval)
  AND (o."status"::text || '') = 'PENDING'
  AND o."claim_token" = @token::text::text
  AND o."lease_until" > clock_timestamp();

/* relayfleet:release_lost_poison_claim */
UPDATE ONLY "public"."delivery_outbox" AS o
SET
    "lease_until" = NULL,
    "attempts" = GREATEST(o."attempts" - 1, 0),
    "claim_token" = NULL
WHERE o."status" = 'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" >= 2
  AND o."lease_until" > (statement_timestamp() + @earliest::interval)
  AND o."lease_until" <= (statement_timestamp() + @latest::interval)
  AND o."claim_token" = @token::text::text
  AND o."lease_until" > clock_timestamp();

/* relayfleet:renew */
UPDATE ONLY "public"."delivery_outbox" AS o
SET "lease_until" = clock_timestamp() + @lease::interval
WHERE o."event_id" = ANY (@ids::text[])
  AND (o."status"::text || '') = 'PENDING'
  AND o."claim_token" = (SELECT @fence::text::text)
  AND o."lease_until" > clock_timestamp()
  AND (o.xmin = @version::xid) IS NOT FALSE
RETURNING pg_current_xact_id()::xid AS version;

/* relayfleet:replay */
WITH replayed AS (
    UPDATE ONLY "public"."delivery_outbox" AS o
    SET "status" = 'PENDING', "lease_until" = NULL,
        "claim_token" = NULL,
        "attempts" = 0,
        "next_attempt_at" = statement_timestamp()
    WHERE o."event_id" = ANY (@ids::text[])
      AND (o."status"::text || '') = 'FAILED'
      AND (o."next_attempt_at" < @before::timestamptz) IS NOT FALSE
      AND (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay = @replay::bytea AND r.outbox = '"public"."delivery_outbox"'::regclass
        AND r.event = COALESCE(o."event_id"::text, o."event_id"::text)
        AND r.id = o."event_id"::text) IS NULL
    RETURNING o."event_id" AS id, NULL::text AS partition, COALESCE(o."event_id"::text, o."event_id"::text) AS event, o."last_error"::text AS error
), recorded AS (
    INSERT INTO "public"."relayfleet_replay" (replay, event, id, outbox, reason, requested_by, previous_error, outbox_name)
    SELECT @replay::bytea, d.event, d.id::text, '"public"."delivery_outbox"'::regclass, @reason::text, @requested_by::text, min(d.error), '"public"."delivery_outbox"'
    FROM replayed AS d
    GROUP BY d.event, d.id
)
SELECT d.id, d.partition FROM replayed AS d;

/* relayfleet:replay_begin */
SELECT @before::timestamptz > statement_timestamp() AS too_early, c.oid IS NOT NULL AS exists,
       COALESCE(has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'INSERT')
           AND (SELECT bool_and(has_column_privilege(c.oid, a.attnum, 'SELECT')) FROM pg_attribute AS a
                WHERE a.attrelid = c.oid AND a.attname = ANY (@read_columns::name[])), false) AS usable,
       EXISTS (SELECT FROM pg_attribute AS a WHERE a.attrelid = c.oid AND a.attname = 'discarded_row') AS keeps_rows,
       has_table_privilege('"public"."delivery_outbox"'::regclass, 'DELETE') AS may_delete
FROM pg_namespace AS n
LEFT JOIN pg_class AS c
    ON c.relnamespace = n.oid AND c.relname = 'relayfleet_replay'
       AND c.relkind = ANY ('{r,p}'::"char"[])
WHERE n.nspname = @schema::text;

/* relayfleet:replay_count */
SELECT count(*)
FROM (
    SELECT FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = 'FAILED'
  AND (o."next_attempt_at" < @before::timestamptz) IS NOT FALSE
  AND (@since::timestamptz IS NULL OR o."next_attempt_at" >= @since::timestamptz)
  AND o."event_id" = ANY (@ids::text[])
  AND (@keys::text[] IS NULL OR o."aggregate_key"::text = ANY (@keys::text[]))
  AND (@topics::text[] IS NULL OR COALESCE(NULL::text, '') COLLATE "C" = ANY (@topics::text[]))
  AND (@error_pattern::text IS NULL OR o."last_error"::text LIKE @error_pattern::text ESCAPE '')
      AND (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay = @replay::bytea AND r.outbox = '"public"."delivery_outbox"'::regclass
        AND r.event = COALESCE(o."event_id"::text, o."event_id"::text)
        AND r.id = o."event_id"::text) IS NULL
    LIMIT @limit::int8
) AS remaining;

/* relayfleet:replay_find */
SELECT o."event_id" AS id, NULL::text AS partition
FROM ONLY "public"."delivery_outbox" AS o
WHERE o."status" = 'FAILED'
  AND (o."next_attempt_at" < @before::timestamptz) IS NOT FALSE
  AND (@since::timestamptz IS NULL OR o."next_attempt_at" >= @since::timestamptz)
  AND o."event_id" = ANY (@ids::text[])
  AND (@keys::text[] IS NULL OR o."aggregate_key"::text = ANY (@keys::text[]))
  AND (@topics::text[] IS NULL OR COALESCE(NULL::text, '') COLLATE "C" = ANY (@topics::text[]))
  AND (@error_pattern::text IS NULL OR o."last_error"::text LIKE @error_pattern::text ESCAPE '')
  AND (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay = @replay::bytea AND r.outbox = '"public"."delivery_outbox"'::regclass
        AND r.event = COALESCE(o."event_id"::text, o."event_id"::text)
        AND r.id = o."event_id"::text) IS NULL
ORDER BY o."next_attempt_at"
LIMIT @limit::int8;

/* relayfleet:replay_list */
SELECT o.tableoid, o.ctid AS tid,
       CASE WHEN 'id' <> ALL (@omitted::text[]) THEN o."event_id"::text
            ELSE encode(convert_to(o."event_id"::text, getdatabaseencoding()), 'escape') END AS id,
       CASE WHEN 'partition' <> ALL (@omitted::text[]) THEN NULL::text END AS partition,
       CASE WHEN 'event_id' <> ALL (@omitted::text[]) THEN o."event_id"::text END AS event_id,
       CASE WHEN 'topic' <> ALL (@omitted::text[]) THEN NULL::text END AS topic,
       CASE WHEN 'key' <> ALL (@omitted::text[]) THEN o."aggregate_key"::text END AS key,
       CASE WHEN 'error' <> ALL (@omitted::text[]) THEN o."last_error"::text END AS error,
       CASE WHEN 'size' <> ALL (@omitted::text[]) THEN octet_length(o."payload"::text) END AS size,
       CASE WHEN 'headers' <> ALL (@omitted::text[]) THEN NULL::text END AS headers,
       CASE WHEN 'payload' <> ALL (@omitted::text[]) THEN o."payload"::text END AS payload,
       0::int8 AS blocked,
       COALESCE(o."attempts"::int8, 0) AS attempts, CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END AS created_at, o."next_attempt_at" AS failed_at
FROM ONLY "public"."delivery_outbox" AS o
WHERE o."status" = 'FAILED'
  AND (o."next_attempt_at" < @before::timestamptz) IS NOT FALSE
  AND (@since::timestamptz IS NULL OR o."next_attempt_at" >= @since::timestamptz)
  AND o."event_id" = ANY (@ids::text[])
  AND (@keys::text[] IS NULL OR o."aggregate_key"::text = ANY (@keys::text[]))
  AND (@topics::text[] IS NULL OR COALESCE(NULL::text, '') COLLATE "C" = ANY (@topics::text[]))
  AND (@error_pattern::text IS NULL OR o."last_error"::text LIKE @error_pattern::text ESCAPE '')
ORDER BY o."next_attempt_at"
LIMIT @limit::int8;

/* relayfleet:replay_outcome */
SELECT count(*) FILTER (WHERE o."status" = 'FAILED') AS failed, count(*) FILTER (WHERE o."status" = ANY ('{"PENDING"}')) AS pending
FROM ONLY "public"."delivery_outbox" AS o
WHERE o."event_id" = ANY (ARRAY(
          SELECT r.id::text FROM "public"."relayfleet_replay" AS r
          WHERE r.replay = @replay::bytea AND r.outbox = '"public"."delivery_outbox"'::regclass))
  AND NOT (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay = @replay::bytea AND r.outbox = '"public"."delivery_outbox"'::regclass
        AND r.event = COALESCE(o."event_id"::text, o."event_id"::text)
        AND r.id = o."event_id"::text) IS NULL;

/* relayfleet:replay_recorded */
SELECT count(*)
FROM "public"."relayfleet_replay" AS r
WHERE r.replay = @replay::bytea AND r.outbox = '"public"."delivery_outbox"'::regclass;

/* relayfleet:replay_scan */
SELECT set_config('enable_seqscan', 'on', true), set_config('enable_bitmapscan', 'on', true),
       set_config('enable_sort', 'on', true), set_config('enable_hashjoin', 'on', true);

/* relayfleet:replay_wake */
SELECT pg_notify('relayfleet_' || '"public"."delivery_outbox"'::regclass::oid::text, ''), set_config('synchronous_commit', 'off', true);

/* relayfleet:retention */
DELETE FROM ONLY "public"."delivery_outbox" AS o
USING (
    SELECT o."event_id" AS id
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = ANY ('{"SENT"}')
      AND o."status" <> ALL ('{"PENDING","FAILED"}')
      AND o."next_attempt_at" < (statement_timestamp() - @window::interval)
      AND (SELECT pg_try_advisory_xact_lock(
              (1919249785::int8 << 32)
              | '"public"."delivery_outbox"'::regclass::oid::int8))
    ORDER BY o."next_attempt_at"
    LIMIT 1000
    FOR UPDATE SKIP LOCKED
) AS d
WHERE o."event_id" = ANY (ARRAY[d.id]);

/* relayfleet:row_states */
SELECT o."event_id" AS id, NULL::text AS partition, o."status"::text AS status,
       0::int8 AS generation, o."claim_token"::text AS token, o."attempts"::int8 AS attempts,
       (o."event_id" = ANY (@ids::text[])
  AND (o."status"::text || '') = 'PENDING'
  AND o."claim_token" = (SELECT @fence::text::text)
  AND o."lease_until" > clock_timestamp()) IS TRUE AS is_held
FROM ONLY "public"."delivery_outbox" AS o
WHERE o."event_id" = ANY (@ids::text[]);

/* relayfleet:settle_failed */
UPDATE ONLY "public"."delivery_outbox" AS o
SET "status" = 'FAILED', "lease_until" = NULL,
    "last_error" = left(@reasons::jsonb ->> o."event_id"::text, 500),
    "next_attempt_at" = statement_timestamp()
WHERE o."event_id" = ANY (@ids::text[])
  AND (o."status"::text || '') = 'PENDING'
  AND o."claim_token" = (SELECT @fence::text::text)
  AND o."lease_until" > clock_timestamp();

/* relayfleet:settle_retry */
UPDATE ONLY "public"."delivery_outbox" AS o
SET
    "lease_until" = NULL,
    "claim_token" = NULL,
    "last_error" = left(@reasons::jsonb ->> o."event_id"::text, 500),
    "next_attempt_at" = clock_timestamp() + (
        (@delays::jsonb ->> o."event_id"::text)::float8 * '1 microsecond'::interval)
WHERE o."event_id" = ANY (@ids::text[])
  AND (o."status"::text || '') = 'PENDING'
  AND o."claim_token" = (SELECT @fence::text::text)
  AND o."lease_until" > clock_timestamp();

/* relayfleet:settle_sent */
UPDATE ONLY "public"."delivery_outbox" AS o
SET "status" = 'SENT', "lease_until" = NULL, "next_attempt_at" = statement_timestamp()
WHERE o."event_id" = ANY (@ids::text[])
  AND (o."status"::text || '') = 'PENDING'
  AND o."claim_token" = (SELECT @fence::text::text)
  AND o."lease_until" > clock_timestamp()
  AND (o.xmin = @version::xid) IS NOT FALSE;

/* relayfleet:take_back */
UPDATE ONLY "public"."delivery_outbox" AS o
SET
    "claim_token" = @token::text::text
WHERE o."status" = 'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" >= 2
  AND o."claim_token" = @isolated_token::text::text;

/* relayfleet:unclaimable */
WITH unset AS MATERIALIZED (
    SELECT o."claim_token" IS NOT NULL AS claimed
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = ANY ('{"PENDING"}')
      AND (o."claim_token" IS NULL OR o."attempts" < 2)
      AND (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) IS NULL
    LIMIT 1000
), poison AS MATERIALIZED (
    SELECT FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = 'PENDING' AND o."claim_token" IS NOT NULL
      AND o."attempts" >= 2
      AND o."lease_until" IS NULL
    LIMIT 1000
), first AS MATERIALIZED (
    SELECT NOT (o."claim_token" IS NOT NULL) AND o."lease_until" IS NOT NULL AS stray
    FROM ONLY "public"."delivery_outbox" AS o
    WHERE o."status" = ANY ('{"PENDING"}')
      AND (o."claim_token" IS NULL OR o."attempts" < 2)
      AND (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END) IS NOT NULL
    ORDER BY (CASE WHEN o."claim_token" IS NOT NULL THEN o."lease_until" ELSE o."next_attempt_at" END)
    LIMIT 10000
)
SELECT LEAST((SELECT count(*) FROM unset WHERE claimed) + (SELECT count(*) FROM poison), 1000) AS without_lease,
       (SELECT count(*) FROM unset WHERE NOT claimed) AS without_due_time,
       LEAST((SELECT count(*) FROM first WHERE stray), 1000) AS stray_leases,
       (SELECT count(*) FROM first) = 0 AS queue_empty;

/* relayfleet:unfail_poison */
UPDATE ONLY "public"."delivery_outbox" AS o
SET "status" = 'PENDING', "claim_token" = NULL, "attempts" = 0,
    "last_error" = NULL,
    "next_attempt_at" = statement_timestamp()
WHERE o."status" = 'FAILED'
  AND o."next_attempt_at" >= statement_timestamp() - @age::interval
  AND o."claim_token" = @isolated_token::text::text;

/* relayfleet:version */
SELECT v.version,
       (CASE WHEN @expected::text = ANY (ARRAY['', v.version]) THEN '0'
             ELSE 'relayfleet rolls back on purpose: the table has changed, and the relay reads its definition again' END)::int4 AS assertion
FROM (
    SELECT concat_ws(' ', t::oid,
        ARRAY(SELECT a.xmin FROM pg_attribute AS a
              WHERE a.attrelid = t AND a.attnum > 0 ORDER BY a.attnum),
        CASE WHEN row_security_active(t) THEN ARRAY(
            SELECT p.xmin FROM pg_policy AS p
            WHERE p.polrelid = t AND true = ANY (SELECT r = 0 OR pg_has_role(r, 'USAGE') FROM (SELECT unnest(p.polroles)) AS bound (r))
            ORDER BY p.polname) END) AS version
    FROM to_regclass('"public"."delivery_outbox"') AS t
    OFFSET 0
) AS v;

-- indexes
CREATE INDEX "delivery_outbox_queue" ON "public"."delivery_outbox"
    ((CASE WHEN "claim_token" IS NOT NULL THEN "lease_until" ELSE "next_attempt_at" END))
    WHERE "status" = ANY ('{"PENDING"}') AND ("claim_token" IS NULL OR "attempts" < 2);
CREATE INDEX "delivery_outbox_suspects" ON "public"."delivery_outbox" ("attempts" DESC, "lease_until")
    WHERE "status" = 'PENDING' AND "claim_token" IS NOT NULL AND "attempts" >= 2;
CREATE INDEX "delivery_outbox_failed" ON "public"."delivery_outbox" ("next_attempt_at") WHERE "status" = 'FAILED';
