-- Starts the session that holds a relay's shards. The server ends it, and frees them, after a lease
-- without a statement.
/* relayfleet:shards_session */
SELECT statement_timestamp() AS now, pg_try_advisory_lock(@session_key::int4, @session_id::int4) AS acquired,
       set_config('idle_session_timeout', @lease::text, false) AS idle_timeout;

-- The heartbeat of the session that holds the shard locks. Without reading pg_locks, it tells
-- whether another relay asks for shards, whether one of the given shards or members has gone, and
-- whether another relay serves the table alone. With @wants_solo it first tries to become that
-- relay. All other locks that it tries end with the statement.
/* relayfleet:shards_heartbeat */
SELECT CASE WHEN @wants_solo::bool THEN pg_try_advisory_lock(@solo_key::int4, 0) ELSE false END AS has_become_solo,
       NOT pg_try_advisory_xact_lock_shared(@solo_key::int4, 0) AS has_other_solo,
       NOT pg_try_advisory_xact_lock_shared(@asking_key::int4, 0) AS is_asked,
       EXISTS (SELECT FROM unnest(@shards::int4[]) AS n WHERE pg_try_advisory_xact_lock_shared(@shard_key::int4, n))
       OR EXISTS (SELECT FROM unnest(@members::int4[]) AS n WHERE pg_try_advisory_xact_lock_shared(@member_key::int4, n)) AS has_vacancy;

-- Lists the relays that want shards, the shards that are taken, and all relays with a session,
-- spares included. It reads all locks of the server, so relays send it rarely, mostly when a
-- heartbeat has shown a change.
/* relayfleet:shards_owners */
SELECT statement_timestamp() AS now,
       COALESCE(array_agg(l.objid::int8) FILTER (WHERE l.classid = @member_key::int4::oid), '{}') AS members,
       COALESCE(array_agg(l.objid::int8) FILTER (WHERE l.classid = @shard_key::int4::oid), '{}') AS taken,
       COALESCE(array_agg(l.objid::int8) FILTER (WHERE l.classid = @session_key::int4::oid), '{}') AS sessions
FROM pg_locks AS l
WHERE l.locktype = 'advisory' AND l.objsubid = 2 AND l.granted
  AND l.database = (SELECT d.oid FROM pg_database AS d WHERE d.datname = current_database());

-- Takes advisory locks without waiting, and returns those that it got.
/* relayfleet:shards_lock */
SELECT n FROM unnest(@numbers::int4[]) AS n
WHERE CASE WHEN @shared::bool THEN pg_try_advisory_lock_shared(@key::int4, n) ELSE pg_try_advisory_lock(@key::int4, n) END;

-- Releases advisory locks.
/* relayfleet:shards_unlock */
SELECT n FROM unnest(@numbers::int4[]) AS n
WHERE CASE WHEN @shared::bool THEN pg_advisory_unlock_shared(@key::int4, n) ELSE pg_advisory_unlock(@key::int4, n) END;

-- Runs first in each transaction on shards, and aborts it if the relay has lost them. The session
-- that holds the shard locks also holds the relay's session lock. If that lock is free, the session
-- has ended, and the cast of the message to an integer fails on purpose.
-- It makes the commit asynchronous, because a lost commit only causes events to be published again.
-- It forces generic plans, because most statements take less time to run than to plan.
/* relayfleet:guard */
SELECT (CASE WHEN pg_try_advisory_xact_lock_shared(@session_key::int4, @session_id::int4)
             THEN 'relayfleet rolls back on purpose: the session that held the shards of this relay has ended' ELSE '0' END)::int4 AS assertion,
       set_config('synchronous_commit', 'off', true) AS synchronous_commit,
       set_config('plan_cache_mode', 'force_generic_plan', true) AS plan_cache_mode,
       set_config('lock_timeout', COALESCE(@lock_timeout::text, current_setting('lock_timeout')), true) AS lock_timeout;

-- The version of the table's definition: its OID, the catalog rows of its columns, its valid
-- indexes and its sequence. While row security applies to the role, the policies that bind the role
-- belong to it too. It follows a transaction's statements on the table, whose lock excludes ALTER
-- TABLE. On an unexpected version the cast fails and rolls back.
/* relayfleet:version */
SELECT v.version,
       (CASE WHEN @expected::text = ANY (ARRAY['', v.version]) THEN '0'
             ELSE 'relayfleet rolls back on purpose: the table has changed, and the relay reads its definition again' END)::int4 AS assertion
FROM (
    SELECT concat_ws(' ', t::oid,
        pg_relation_filenode(t),
        ARRAY(SELECT a.xmin FROM pg_attribute AS a
              WHERE a.attrelid = t AND a.attnum > 0 ORDER BY a.attnum),
        (SELECT sum(i.indexrelid::int8) FROM pg_index AS i
         WHERE i.indrelid = t AND i.indisvalid),
        (SELECT s.xmin FROM pg_sequence AS s WHERE s.seqrelid = '1'),
        (SELECT c.xmin FROM pg_class AS c WHERE c.oid = '1'),
        CASE WHEN row_security_active(t) THEN ARRAY(
            SELECT p.xmin FROM pg_policy AS p
            WHERE p.polrelid = t AND true = ANY (SELECT r = 0 OR pg_has_role(r, 'USAGE') FROM (SELECT unnest(p.polroles)) AS bound (r))
            ORDER BY p.polname) END) AS version
    FROM to_regclass('"public"."outbox"') AS t
    OFFSET 0
) AS v;

-- Reads the next events of the given shards, one shard after the other. It locks and writes
-- nothing.
-- For content above @max_bytes it returns only the size, which bounds the size of the result.
-- read.sql fetches that content later. Each column is compared with the limit by itself, because a
-- subquery for their sum would slow every row down.
/* relayfleet:claim */
SELECT c.id, c.partition, c.event_id, c.number, c.key_hash, c.tid, c.version, c.attempts, c.topic, c.created_at, c.content_type, c.extra,
       CASE WHEN octet_length(c.key) <= @max_bytes::int8 THEN c.key END AS key,
       CASE WHEN octet_length(c.payload) <= @max_bytes::int8 THEN c.payload END AS payload,
       CASE WHEN octet_length(c.headers) <= @max_bytes::int8 THEN c.headers END AS headers,
       CASE WHEN GREATEST(octet_length(c.key), octet_length(c.payload), octet_length(c.headers),
                          c.stored_headers) > @max_bytes::int8
            THEN COALESCE(octet_length(c.payload), 0)::int8 + COALESCE(octet_length(c.key), 0)
                + COALESCE(octet_length(c.headers), c.stored_headers, 0) END AS bytes
FROM unnest(@shards::int8[], @firsts::int8[], @lasts::int8[]) AS s (shard, first, last)
CROSS JOIN LATERAL (
        SELECT o."id" AS id, NULL::text AS partition, o."event_id" AS event_id, o."id"::int8 AS number,
               COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash, o.ctid AS tid, o.xmin AS version, o."attempts"::int8 AS attempts,
               o."topic"::text AS topic, o."key"::text AS key,
               o."payload" AS payload,
               CASE WHEN pg_column_size(o."headers") <= @max_bytes::int8 THEN o."headers"::text END AS headers,
               pg_column_size(o."headers") AS stored_headers,
               CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END AS created_at, NULL::text AS content_type, NULL::text[] AS extra
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") >= (s.shard, s.first)
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") <= (s.shard, s.last)
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id"
        LIMIT @limit::int8
) AS c
LIMIT @limit::int8;

-- Like claim.sql, without content. It serves shards that may hold an event that crashes relays; see
-- crashes_write.sql.
/* relayfleet:claim_ids */
SELECT e.*
FROM unnest(@shards::int8[], @firsts::int8[], @lasts::int8[]) AS s (shard, first, last)
CROSS JOIN LATERAL (
        SELECT o."id" AS id, NULL::text AS partition, o."event_id" AS event_id, o."id"::int8 AS number,
               COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash, o.ctid AS tid, o.xmin AS version, o."attempts"::int8 AS attempts,
               COALESCE(octet_length(o."payload"), 0) AS bytes
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") >= (s.shard, s.first)
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") <= (s.shard, s.last)
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id"
        LIMIT @limit::int8
) AS e
LIMIT @limit::int8;

-- Lists the due retries of one shard, each followed by the blocked rows of its key. The list of a
-- key stops before a row that is not due yet, and before a FAILED row that halts the key. It also
-- stops before the number of the shard's first queued row, which may be an earlier event of the
-- key.
-- Without ordering by key, it lists only the due rows.
/* relayfleet:claim_retries */
WITH s AS MATERIALIZED (
    SELECT * FROM unnest(@shards::int8[], @firsts::int8[], @lasts::int8[]) AS s (shard, first, last)
), due AS MATERIALIZED (
    SELECT d.* FROM s CROSS JOIN LATERAL (
        SELECT COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash, o."id" AS number
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31) = ANY (ARRAY[s.shard]) AND o."next_attempt_at" BETWEEN COALESCE((@due_from::timestamptz[])[s.shard + 1], '-infinity') AND statement_timestamp()
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."next_attempt_at"
        LIMIT @limit::int8) AS d
), queued AS MATERIALIZED (
    SELECT COALESCE((
        SELECT o."id"
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") >= (s.shard, s.first)
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") <= (s.shard, s.last)
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id"
        LIMIT 1), s.last) AS number
    FROM s
), keys AS MATERIALIZED (
    SELECT k.key_hash, k.first, LEAST((SELECT number FROM queued), (
        SELECT o."id"
        FROM ONLY "public"."outbox" AS o
        WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1)) AS below
    FROM (SELECT key_hash, LEAST(min(number), @unlisted_from::int8, (@listed_firsts::int8[])[array_position(@listed_keys::int8[], key_hash)],
                           NULL::int8) AS first
    FROM (SELECT key_hash, number FROM due
    ) AS d GROUP BY key_hash) AS k
)
SELECT e.id, e.partition, e.event_id, e.number, e.key_hash, e.tid, e.version, e.attempts, e.bytes
FROM keys AS k
CROSS JOIN LATERAL (
    SELECT r.*, bool_and(r.ready) OVER (ORDER BY r.key_hash, r.number) AS follows FROM (
        SELECT o."id" AS id, NULL::text AS partition, o."event_id" AS event_id, o."id"::int8 AS number,
               COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash, o.ctid AS tid, o.xmin AS version, o."attempts"::int8 AS attempts,
               COALESCE(octet_length(o."payload"), 0) AS bytes,
               o."next_attempt_at" <= statement_timestamp() OR o."next_attempt_at" = 'infinity' AS ready
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id"
        LIMIT (SELECT @limit::int8 / count(*) FROM keys)) AS r
) AS e
WHERE e.follows AND e.number < k.below;

-- Reads the state of the table for a claim: whether any row can block others, the position of the
-- sequence, and which of the known long transactions are still open. It runs after the listing, so
-- that it sees every change that the listing saw.
-- read_only tells an idle relay of a switchover. Such a relay writes nothing, so it would get no
-- error from a server that has become a standby.
-- With @has_dead_rows it assumes that there are blocking rows, because looking for them would step
-- over the dead rows.
-- It includes the check of version.sql, so it rolls back if the table has changed.
/* relayfleet:claim_state */
SELECT statement_timestamp() AS now, current_setting('transaction_read_only')::bool AS read_only,
       CASE WHEN @has_dead_rows::bool THEN true ELSE EXISTS (SELECT FROM ONLY "public"."outbox" AS o WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL) END AS has_delayed,
       CASE WHEN @has_dead_rows::bool THEN true ELSE EXISTS (SELECT FROM ONLY "public"."outbox" AS o WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL) END AS has_halted,
       LEAST((SELECT s.last_value - (NOT s.is_called)::int4 FROM public.outbox_id_seq AS s), (SELECT s.last_value - (NOT s.is_called)::int4 FROM public.outbox_id_seq AS s)) AS sequence_position,
       ARRAY(SELECT w FROM unnest(@long_writers::xid[]) AS w
             WHERE age(w) <= age(pg_snapshot_xmax(pg_current_snapshot())::xid)
                OR w = ANY (ARRAY(SELECT x::xid FROM pg_snapshot_xip(pg_current_snapshot()) AS x))) AS open_writers,
       checked.assertion
FROM (
SELECT v.version,
       (CASE WHEN @expected::text = ANY (ARRAY['', v.version]) THEN '0'
             ELSE 'relayfleet rolls back on purpose: the table has changed, and the relay reads its definition again' END)::int4 AS assertion
FROM (
    SELECT concat_ws(' ', t::oid,
        pg_relation_filenode(t),
        ARRAY(SELECT a.xmin FROM pg_attribute AS a
              WHERE a.attrelid = t AND a.attnum > 0 ORDER BY a.attnum),
        (SELECT sum(i.indexrelid::int8) FROM pg_index AS i
         WHERE i.indrelid = t AND i.indisvalid),
        (SELECT s.xmin FROM pg_sequence AS s WHERE s.seqrelid = '1'),
        (SELECT c.xmin FROM pg_class AS c WHERE c.oid = '1'),
        CASE WHEN row_security_active(t) THEN ARRAY(
            SELECT p.xmin FROM pg_policy AS p
            WHERE p.polrelid = t AND true = ANY (SELECT r = 0 OR pg_has_role(r, 'USAGE') FROM (SELECT unnest(p.polroles)) AS bound (r))
            ORDER BY p.polname) END) AS version
    FROM to_regclass('"public"."outbox"') AS t
    OFFSET 0
) AS v
) AS checked;

-- Reads the content of claimed rows that the claim has left out. OFFSET 0 makes PostgreSQL convert
-- each value only once.
/* relayfleet:read */
SELECT e.id, e.partition, e.event_id, e.topic, e.created_at, e.content_type, e.extra,
       CASE WHEN e.bytes <= @max_bytes::int8 THEN e.key END AS key,
       CASE WHEN e.bytes <= @max_bytes::int8 THEN e.payload END AS payload,
       CASE WHEN e.bytes <= @max_bytes::int8 THEN e.headers END AS headers,
       CASE WHEN e.bytes > @max_bytes::int8 THEN e.bytes END AS bytes
FROM (
    SELECT c.*, COALESCE(octet_length(c.payload), 0)::int8 + COALESCE(octet_length(c.key), 0)
                + COALESCE(octet_length(c.headers), c.stored_headers, 0) AS bytes
    FROM (
        SELECT o."id" AS id, NULL::text AS partition, o."event_id"::text AS event_id,
               o."topic"::text AS topic, o."key"::text AS key,
               o."payload" AS payload,
               CASE WHEN pg_column_size(o."headers") <= @max_bytes::int8 THEN o."headers"::text END AS headers,
               pg_column_size(o."headers") AS stored_headers,
               CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END AS created_at, NULL::text AS content_type, NULL::text[] AS extra
        FROM unnest(@ids::int8[], @partitions::text[], @events::text[], @versions::xid[])
        WITH ORDINALITY AS c (id, partition, event, version, ordinal)
    JOIN ONLY "public"."outbox" AS o ON o."id" = ANY (ARRAY[c.id])
    WHERE CASE WHEN o."sent_at" IS NULL AND o."failed_at" IS NULL
               THEN COALESCE(o."event_id"::text, '') = c.event END
        OFFSET 0) AS c
) AS e;

-- Names a claimed row whose content is too large, unreadable or slow to read.
/* relayfleet:read_key */
SELECT o."event_id"::text AS event_id,
       CASE WHEN octet_length(o."key"::text) <= @max_bytes::int8 THEN o."key"::text END AS key,
       pg_column_compression(o."headers") IS NOT NULL AS compressed
FROM unnest(@ids::int8[], @partitions::text[], @events::text[], @versions::xid[])
        WITH ORDINALITY AS c (id, partition, event, version, ordinal)
    JOIN ONLY "public"."outbox" AS o ON o."id" = ANY (ARRAY[c.id])
    WHERE CASE WHEN o."sent_at" IS NULL AND o."failed_at" IS NULL
               THEN COALESCE(o."event_id"::text, '') = c.event END;

-- Lists the transactions that may have drawn a number and not yet committed. Each holds a
-- RowExclusiveLock on the sequence, or on the table if no sequence is known, from before it draws
-- until it ends. Reading pg_locks needs no grant.
-- xid is 0 until the transaction writes. It is the oldest of the transaction's ids, because the
-- younger ones belong to its savepoints.
-- name is the virtual transaction id. A transaction loses it when its commit becomes visible, so a
-- transaction that is listed by name is invisible to every earlier snapshot.
/* relayfleet:writers */
SELECT l.virtualtransaction AS name, bool_or(l.pid IS NULL) AS prepared,
       COALESCE((array_agg(l.transactionid ORDER BY age(l.transactionid) DESC) FILTER (
           WHERE l.locktype = 'transactionid' AND l.mode = 'ExclusiveLock' AND l.granted))[1], '0') AS xid
FROM pg_locks AS l
GROUP BY l.virtualtransaction
HAVING bool_or(l.mode = 'RowExclusiveLock'
    AND l.database = (SELECT d.oid FROM pg_database AS d WHERE d.datname = current_database())
    AND l.relation = '1');

-- Removes published rows that have not changed since the claim. settle_delete.sql and
-- settle_mark.sql handle the others.
/* relayfleet:settle_sent */
DELETE FROM ONLY "public"."outbox" AS o
WHERE o.ctid = ANY (@tids::tid[])
  AND (o.xmin = (@versions::xid[])[width_bucket(o.ctid, @tids::tid[])]) IS TRUE
  AND NOT EXISTS (
        SELECT FROM pg_trigger AS t JOIN pg_constraint AS f ON f.oid = t.tgconstraint AND f.confrelid = t.tgrelid
        WHERE t.tgrelid = ANY (ARRAY['"public"."outbox"'::regclass::oid]))
  AND NOT EXISTS (
        SELECT FROM pg_trigger AS t WHERE t.tgrelid = '"public"."outbox"'::regclass AND t.tgtype & 10 = 10
        UNION ALL
        SELECT FROM pg_rewrite AS r WHERE r.ev_class = '"public"."outbox"'::regclass AND r.ev_type = '4')
  AND NOT row_security_active('"public"."outbox"'::regclass);

-- Replaces version.sql, at a third of its cost, at the end of a transaction that has only run
-- settle_sent.sql. That statement finds rows by their addresses, which stay valid for as long as
-- the table keeps its OID and its file. The version begins with these two. If either has changed,
-- the cast fails and the transaction rolls back.
/* relayfleet:same_file */
SELECT (CASE WHEN starts_with(@version::text, concat(t::oid, ' ', pg_relation_filenode(t), ' ')) THEN '0'
             ELSE 'relayfleet rolls back on purpose: the table has changed, and the relay reads its definition again' END)::int4 AS assertion
FROM to_regclass('"public"."outbox"') AS t;

-- Deletes the published rows that settle_lock.sql has locked, by their primary key. It has no WITH,
-- which PostgreSQL refuses on a table with a DO ALSO rule.
/* relayfleet:settle_delete */
DELETE FROM ONLY "public"."outbox" AS o
USING (
    SELECT c.id, c.partition
    FROM unnest(@ids::int8[], @partitions::text[]) WITH ORDINALITY AS c (id, partition, ordinal)
    WHERE (c.ordinal IN (SELECT unnest(NULLIF(current_setting('relayfleet.locked_rows', true), '')::int8[]))) IS TRUE
      AND NOT EXISTS (
        SELECT FROM pg_trigger AS t JOIN pg_constraint AS f ON f.oid = t.tgconstraint AND f.confrelid = t.tgrelid
        WHERE t.tgrelid = ANY (ARRAY['"public"."outbox"'::regclass::oid]))
    OFFSET 0
) AS c
WHERE o."id" = ANY (ARRAY[c.id]);

-- Marks the rows of settle_lock.sql as sent if they stay in the table, either for their retention
-- or because a foreign key, trigger or policy prevents their deletion.
/* relayfleet:settle_mark */
WITH locked AS MATERIALIZED (
    SELECT c.id, c.partition
    FROM unnest(@ids::int8[], @partitions::text[]) WITH ORDINALITY AS c (id, partition, ordinal)
    WHERE (c.ordinal IN (SELECT unnest(NULLIF(current_setting('relayfleet.locked_rows', true), '')::int8[]))) IS TRUE
)
UPDATE ONLY "public"."outbox" AS o SET "sent_at" = statement_timestamp()
FROM locked AS c
WHERE o."id" = ANY (ARRAY[c.id])
  AND CASE WHEN o."sent_at" IS NULL THEN true END;

-- The published rows that are neither deleted nor marked. The relay must not publish them again.
/* relayfleet:settle_remaining */
SELECT c.ordinal
FROM unnest(@ids::int8[], @partitions::text[], @events::text[], @versions::xid[])
        WITH ORDINALITY AS c (id, partition, event, version, ordinal)
    JOIN ONLY "public"."outbox" AS o ON o."id" = ANY (ARRAY[c.id])
    WHERE CASE WHEN o."sent_at" IS NULL AND (o."failed_at" IS NULL OR COALESCE(o."last_error"::text = left('marked as FAILED on request, because of its topic', 500), false))
               THEN COALESCE(o."event_id"::text, '') = c.event END;

-- Rolls a settle back if one of the given rows is still in the table. The same settle removes later
-- rows of their keys, so the shard's next owner would publish the old event again without the newer
-- ones. A compacted topic would then keep the old event as the key's latest.
/* relayfleet:settle_in_order */
SELECT (CASE WHEN count(*) = 0 THEN '0'
             ELSE 'relayfleet rolls back on purpose: a published row is locked or kept, so the relay keeps the later rows of its key too' END)::int4 AS assertion
FROM unnest(@ids::int8[], @partitions::text[], @events::text[], @versions::xid[])
        WITH ORDINALITY AS c (id, partition, event, version, ordinal)
    JOIN ONLY "public"."outbox" AS o ON o."id" = ANY (ARRAY[c.id])
    WHERE CASE WHEN o."sent_at" IS NULL AND (o."failed_at" IS NULL OR COALESCE(o."last_error"::text = left('marked as FAILED on request, because of its topic', 500), false))
               THEN COALESCE(o."event_id"::text, '') = c.event END;

-- Returns those of the published rows whose version has not changed since they were claimed. The
-- relay checks this for rows that it claimed in an earlier session, or before a change of the
-- table.
/* relayfleet:settle_unchanged */
SELECT c.ordinal
FROM unnest(@ids::int8[], @partitions::text[], @events::text[], @versions::xid[])
        WITH ORDINALITY AS c (id, partition, event, version, ordinal)
    JOIN ONLY "public"."outbox" AS o ON o."id" = ANY (ARRAY[c.id])
    WHERE CASE WHEN o."sent_at" IS NULL AND o."failed_at" IS NULL
               THEN COALESCE(o."event_id"::text, '') = c.event END
      AND o.xmin = c.version;

-- Locks the published rows that settle_delete.sql and settle_mark.sql then remove, and leaves their
-- ordinals in a setting of the transaction. It skips locked rows, which the relay remembers and
-- removes later. Such a lock may end at any moment, so only this statement decides which rows go.
-- It also returns the rows that someone has changed since the claim, other than by mark_failed.sql.
/* relayfleet:settle_lock */
WITH locked AS MATERIALIZED (
    SELECT c.ordinal, o.xmin <> c.version AND NOT COALESCE(o."last_error"::text = left('marked as FAILED on request, because of its topic', 500), false) AS is_changed
    FROM unnest(@ids::int8[], @partitions::text[], @events::text[], @versions::xid[])
        WITH ORDINALITY AS c (id, partition, event, version, ordinal)
    JOIN ONLY "public"."outbox" AS o ON o."id" = ANY (ARRAY[c.id])
    WHERE CASE WHEN o."sent_at" IS NULL AND (o."failed_at" IS NULL OR COALESCE(o."last_error"::text = left('marked as FAILED on request, because of its topic', 500), false))
               THEN COALESCE(o."event_id"::text, '') = c.event END
    FOR UPDATE OF o SKIP LOCKED
)
SELECT set_config('relayfleet.locked_rows', ARRAY(SELECT ordinal FROM locked)::text, true)::int8[] AS locked,
       ARRAY(SELECT ordinal FROM locked WHERE is_changed) AS changed;

-- Counts the claimed rows that are still in the table and not marked as sent, whatever else has
-- changed in them. It runs only after a settle has missed rows, to tell whether they are gone.
/* relayfleet:settle_unsent */
SELECT count(*)
FROM unnest(@ids::int8[], @partitions::text[], @events::text[], @versions::xid[])
        WITH ORDINALITY AS c (id, partition, event, version, ordinal)
    JOIN ONLY "public"."outbox" AS o ON o."id" = ANY (ARRAY[c.id])
    WHERE CASE WHEN o."sent_at" IS NULL THEN true END;

-- Schedules retries, with @delays in microseconds, or marks rows as FAILED. The comparison of
-- attempts makes it safe to repeat.
-- A FAILED row gets a due time too. If a user clears its failure time, it thus becomes a retry, and
-- is published before the later events of its key.
/* relayfleet:settle_refused */
WITH refused AS MATERIALIZED (
    SELECT c.*
    FROM unnest(@ids::int8[], @partitions::text[], @events::text[], @versions::xid[])
        WITH ORDINALITY AS c (id, partition, event, version, ordinal)
    JOIN ONLY "public"."outbox" AS o ON o."id" = ANY (ARRAY[c.id])
    WHERE CASE WHEN o."sent_at" IS NULL AND o."failed_at" IS NULL
               THEN COALESCE(o."event_id"::text, '') = c.event END
)
UPDATE ONLY "public"."outbox" AS o
SET "attempts" = LEAST((@attempts::int8[])[c.ordinal] - (@uncounted::bool[])[c.ordinal]::int, 32766),
    "next_attempt_at" = clock_timestamp() + (@delays::int8[])[c.ordinal] * '1 microsecond'::interval,
    "failed_at" = CASE WHEN @failed::bool THEN statement_timestamp() END,
    "last_error" = left((@reasons::text[])[c.ordinal], 500)
FROM refused AS c
WHERE o."id" = ANY (ARRAY[c.id])
  AND COALESCE(o."attempts", 0) < (@attempts::int8[])[c.ordinal];

-- Returns those of the given keys that have a blocking row, each with the number of the first such
-- row. A delayed row blocks the later rows of its key, and so does a FAILED row if it halts the
-- key.
-- Most batches have no such key. The inner WHERE finds that out in one pass over each index, at
-- about half the cost of a lookup for each key.
/* relayfleet:blocked_keys */
SELECT b.key_hash, b.number FROM (
    SELECT k.key_hash, LEAST((
        SELECT o."id"
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1), (
        SELECT o."id"
        FROM ONLY "public"."outbox" AS o
        WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1))::int8 AS number
    FROM (SELECT k.key_hash, LEAST(min(k.first), NULL::int8) AS first FROM (
        SELECT * FROM unnest(@keys::int8[], @key_firsts::int8[]) AS k (key_hash, first)
    ) AS k GROUP BY k.key_hash) AS k
    WHERE k.first < @unlisted_from::int8
       OR (SELECT true FROM ONLY "public"."outbox" AS o
           WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
             AND COALESCE(hashtextextended(o."key"::text, 0), o."id") = ANY (@keys::int8[]) AND o."id" >= @unlisted_from::int8 ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id") LIMIT 1)
       OR (SELECT true FROM ONLY "public"."outbox" AS o
           WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
             AND COALESCE(hashtextextended(o."key"::text, 0), o."id") = ANY (@keys::int8[]) AND o."id" >= @unlisted_from::int8 ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id") LIMIT 1)
    OFFSET 0
) AS b
WHERE b.number IS NOT NULL;

-- Marks rows as blocked that must wait for an earlier event of their key. That takes them out of
-- the index of queued rows, so that no later claim steps over them.
/* relayfleet:block */
WITH locked AS MATERIALIZED (
    SELECT c.*
    FROM unnest(@ids::int8[], @partitions::text[], @events::text[], @versions::xid[])
        WITH ORDINALITY AS c (id, partition, event, version, ordinal)
    JOIN ONLY "public"."outbox" AS o ON o."id" = ANY (ARRAY[c.id])
    WHERE CASE WHEN o."sent_at" IS NULL AND o."failed_at" IS NULL
               THEN COALESCE(o."event_id"::text, '') = c.event END
    FOR NO KEY UPDATE OF o SKIP LOCKED
)
UPDATE ONLY "public"."outbox" AS o SET "next_attempt_at" = 'infinity'
FROM locked AS c
WHERE o."id" = ANY (ARRAY[c.id])
RETURNING c.ordinal;

-- Like block.sql, for due retries of one shard that are behind another delayed or FAILED event of
-- their key.
/* relayfleet:block_retries */
WITH due AS MATERIALIZED (
    SELECT d.* FROM unnest(@shards::int8[]) AS s (shard) CROSS JOIN LATERAL (
        SELECT o."id" AS id, NULL::text AS partition, COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash, o."id" AS number
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31) = ANY (ARRAY[s.shard]) AND o."next_attempt_at" BETWEEN COALESCE((@due_from::timestamptz[])[s.shard + 1], '-infinity') AND statement_timestamp()
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."next_attempt_at"
        LIMIT @limit::int8 FOR NO KEY UPDATE SKIP LOCKED) AS d
), heads AS MATERIALIZED (
    SELECT k.key_hash, LEAST((
        SELECT o."id"
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1), (
        SELECT o."id"
        FROM ONLY "public"."outbox" AS o
        WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1)) AS number
    FROM (SELECT key_hash, LEAST(min(number), @unlisted_from::int8, (@listed_firsts::int8[])[array_position(@listed_keys::int8[], key_hash)],
                           NULL::int8) AS first
    FROM (SELECT key_hash, number FROM due
    ) AS d GROUP BY key_hash) AS k
)
UPDATE ONLY "public"."outbox" AS o SET "next_attempt_at" = 'infinity'
FROM due AS c
WHERE o."id" = ANY (ARRAY[c.id])
  AND (c.key_hash, c.number) NOT IN (SELECT key_hash, number FROM heads);

-- Makes the first blocked row of each key due if nothing blocks it any more. claim_retries.sql then
-- lists the key's other blocked rows together with that one.
-- Without ordering by key, claim_retries.sql lists only due rows. So the rows that an earlier
-- configuration with ordering has blocked must all be made due here, a batch at a time.
/* relayfleet:unblock */
WITH heads AS MATERIALIZED (
    SELECT h.id, h.partition, k.key_hash
    FROM (SELECT k.key_hash, LEAST(min(k.first), NULL::int8) AS first FROM (
        SELECT * FROM unnest(@keys::int8[], @key_firsts::int8[]) AS k (key_hash, first)
    ) AS k GROUP BY k.key_hash) AS k
    CROSS JOIN LATERAL (
        SELECT o."id" AS id, NULL::text AS partition, o."id" AS number, o."next_attempt_at" AS due
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id"
        LIMIT 1
    ) AS h
    WHERE h.due = 'infinity' AND (h.number > (
        SELECT o."id"
        FROM ONLY "public"."outbox" AS o
        WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1)) IS NOT TRUE
), locked AS MATERIALIZED (
    SELECT c.* FROM heads AS c JOIN ONLY "public"."outbox" AS o ON o."id" = ANY (ARRAY[c.id])
    FOR NO KEY UPDATE OF o SKIP LOCKED
)
UPDATE ONLY "public"."outbox" AS o SET "next_attempt_at" = statement_timestamp()
FROM locked AS c
WHERE o."id" = ANY (ARRAY[c.id])
RETURNING c.key_hash;

-- The next keys that have delayed rows, with one index lookup per key however many rows it has.
/* relayfleet:delayed_keys */
WITH RECURSIVE keys AS (
    SELECT @after::int8 AS key_hash, 0 AS nth
    UNION ALL
    SELECT n.key_hash, k.nth + 1 FROM keys AS k CROSS JOIN LATERAL (
        SELECT COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL AND COALESCE(hashtextextended(o."key"::text, 0), o."id") > k.key_hash
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1) AS n
    WHERE k.nth < @limit::int8
)
SELECT key_hash FROM keys WHERE nth > 0;

-- Returns for each shard whether it has a retry that is due before the next survey (within 6 s),
-- whether that retry is due already, and the due time at which the shard's next scan may start.
-- That time is at least two seconds in the past, so that the scan still finds the rows of a replay
-- that has not committed yet. search_retries.sql finds any row that is due before that time.
/* relayfleet:due_shards */
SELECT s.shard, d.due IS NOT NULL AS has_retry, (d.due <= statement_timestamp()) IS TRUE AS is_due,
       NULLIF(GREATEST(LEAST(d.due::timestamptz, statement_timestamp() - interval '2 s'), 'epoch'), 'epoch') AS due_from
FROM generate_series(0::int8, 31) AS s (shard)
LEFT JOIN LATERAL (
        SELECT o."next_attempt_at" AS due
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31) = ANY (ARRAY[s.shard])
          AND o."next_attempt_at" BETWEEN COALESCE((@due_from::timestamptz[])[s.shard + 1], '-infinity') AND statement_timestamp() + interval '6 s'
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."next_attempt_at" LIMIT 1
) AS d ON true;

-- Reads what the previous owners of the shards have recorded in the crash table. A batch that is
-- still marked as being sent counts as a crash, with two exceptions.
-- If it was recorded between the starts of this relay's first and current sessions, this relay has
-- lost a session since, so an outage of the database is the likely cause. If its time is in the
-- future, that comparison is impossible: the clock has stepped back, as it can in a failover.
/* relayfleet:crashes_read */
SELECT c.shard, c.retries, c.crashes + u.crashed::int4 AS crashes,
       CASE WHEN u.crashed OR NOT c.sending THEN c.isolated_row ELSE '' END AS isolated_row, c.recorded_at
FROM "public"."relayfleet_crashes" AS c
CROSS JOIN LATERAL (
    SELECT c.sending AND c.recorded_at NOT BETWEEN @first_session::timestamptz AND @this_session::timestamptz
           AND c.recorded_at <= statement_timestamp() AS crashed) AS u
WHERE c.outbox = '"public"."outbox"'::regclass AND (c.sending OR c.crashes > 0);

-- Records that a batch is being sent, and afterwards that the relay has survived it. This finds an
-- event that crashes relays without a write to the row of any event. Only the first batches after
-- taking over a shard or after a failure are recorded.
-- @listed_at, the time at which the batch was listed, identifies its entries for
-- crashes_take_back.sql.
/* relayfleet:crashes_write */
INSERT INTO "public"."relayfleet_crashes" (outbox, shard, retries, crashes, sending, isolated_row, recorded_at)
SELECT '"public"."outbox"'::regclass, c.shard, @retries::bool, c.crashes, @sending::bool, c.isolated_row,
       CASE WHEN @sending::bool THEN @listed_at::timestamptz ELSE statement_timestamp() END
FROM unnest(@shards::int8[], @crashes::int8[], @isolated_rows::text[]) AS c (shard, crashes, isolated_row)
ON CONFLICT (outbox, shard, retries) DO UPDATE
SET crashes = excluded.crashes, sending = excluded.sending, isolated_row = excluded.isolated_row, recorded_at = excluded.recorded_at;

-- Corrects the crash table for a batch that the relay has survived without being able to record
-- that. It clears the batch's entries if they are still there. Where the shard's next owner has
-- already counted one as a crash, it lowers the count. The relay need not own the shards.
/* relayfleet:crashes_take_back */
UPDATE "public"."relayfleet_crashes" AS c
SET sending = c.sending AND c.recorded_at <> @entered_at::timestamptz,
    crashes = c.crashes - (c.recorded_at <> @entered_at::timestamptz)::int4,
    isolated_row = CASE WHEN c.recorded_at <> @entered_at::timestamptz THEN c.isolated_row ELSE '' END
FROM unnest(@shards::int8[], @crashes::int8[]) AS own (shard, crashes)
WHERE c.outbox = '"public"."outbox"'::regclass AND c.shard = own.shard AND c.retries = @retries::bool
  AND (c.recorded_at = @entered_at::timestamptz OR @has_lost_shards::bool AND c.crashes > own.crashes);

-- Marks an event as FAILED that was alone in the last crash, unless a relay has taken a crash back
-- since the count was read. A relay that takes its crash back at this very moment waits for the
-- lock on the crash table's row, and then undoes the failure with unfail_poison.sql. So that it can
-- recognise the row, the due time is set to the time of the batch that crashed.
/* relayfleet:fail_poison */
WITH poison AS MATERIALIZED (
    SELECT c.*
    FROM unnest(@ids::int8[], @partitions::text[], @events::text[], @versions::xid[])
        WITH ORDINALITY AS c (id, partition, event, version, ordinal)
    JOIN ONLY "public"."outbox" AS o ON o."id" = ANY (ARRAY[c.id])
    WHERE CASE WHEN o."sent_at" IS NULL AND o."failed_at" IS NULL
               THEN COALESCE(o."event_id"::text, '') = c.event END
), entry AS MATERIALIZED (
    SELECT c.crashes + c.sending::int4 AS crashes FROM "public"."relayfleet_crashes" AS c
    WHERE c.outbox = '"public"."outbox"'::regclass AND c.shard = @shard::int8 AND c.retries = @retries::bool
    FOR SHARE
)
UPDATE ONLY "public"."outbox" AS o
SET "attempts" = LEAST(@attempts::int8, 32766), "next_attempt_at" = @crashed_at::timestamptz, "failed_at" = statement_timestamp(),
    "last_error" = left('abandoned: relays repeatedly crashed, the last one while publishing this event alone; it may have been published', 500)
FROM poison AS c
WHERE o."id" = ANY (ARRAY[c.id])
  AND (SELECT crashes FROM entry) >= @crashes::int8;

-- Runs after crashes_take_back.sql. It replays the event if fail_poison.sql has marked it as FAILED
-- because of the very batch whose crash is taken back. The row's due time then equals @entered_at,
-- which the column may have rounded to milliseconds or seconds.
/* relayfleet:unfail_poison */
UPDATE ONLY "public"."outbox" AS o
SET "attempts" = 0, "failed_at" = NULL, "last_error" = NULL
FROM unnest(@ids::int8[], @partitions::text[]) AS c (id, partition)
WHERE o."id" = ANY (ARRAY[c.id])
  AND CASE WHEN o."sent_at" IS NULL AND o."failed_at" IS NOT NULL
           THEN o."next_attempt_at" IN (@entered_at::timestamptz, @entered_at::timestamptz(3), @entered_at::timestamptz(0)) END;

-- Detects that the journal has gone back in time: a record is missing, or has a lower generation
-- than this relay knows to have been committed. It then puts all rows of the outbox in doubt.
-- The generations continue from the clock, so that the lost ones are not used again. The next write
-- of each shard's owner then fails, and the owner takes its shards again.
/* relayfleet:journal_rewound */
UPDATE "public"."relayfleet_journal" AS j
SET generation = GREATEST(j.generation + 1, (extract(epoch FROM now()) * 1000000)::int8), written_by = pg_current_xact_id()::xid,
    restored_up_to = (SELECT max(o."id")::int8 FROM ONLY "public"."outbox" AS o)
WHERE j.ctid = ANY (ARRAY(SELECT (
        SELECT n.ctid FROM "public"."relayfleet_journal" AS n
        WHERE n.outbox = '"public"."outbox"'::regclass AND n.shard = s.shard
        ORDER BY n.generation DESC LIMIT 1) FROM generate_series(0::int8, 31) AS s (shard)))
  AND (j.key_columns = 'id,' AND (j.written_by = j.xmin OR j.written_by <> '0' AND age(j.xmin) >= (
        SELECT age(swapped.xmin) FROM pg_class AS t
        JOIN pg_depend AS swapped ON swapped.classid = t.tableoid AND swapped.objid = t.reltoastrelid
        JOIN pg_attribute AS created ON created.attrelid = t.oid AND created.attnum = -1
        WHERE t.oid = '"public"."relayfleet_journal"'::regclass AND swapped.xmin <> created.xmin AND age(swapped.xmin) >= 0 LIMIT 1)))
  AND EXISTS (SELECT FROM generate_series(0::int8, 31) AS s (shard)
              WHERE COALESCE((SELECT n.generation FROM "public"."relayfleet_journal" AS n
        WHERE n.outbox = '"public"."outbox"'::regclass AND n.shard = s.shard
        ORDER BY n.generation DESC LIMIT 1), 0) < (@known::int8[])[s.shard + 1]);

-- Creates the missing journal records of the given shards. It also creates every missing record
-- that the relay has seen before, or journal_rewound.sql would find it missing again and again.
-- A new record takes its generation from the clock, so that no generation is used twice after a
-- TRUNCATE of the journal.
-- If the relay knows of an earlier record, or another table had the outbox's name, rows may already
-- have been published. written_by is then 0, so that journal_take.sql treats the record like one
-- from a dump, and puts those rows in doubt.
/* relayfleet:journal_create */
INSERT INTO "public"."relayfleet_journal" (outbox, shard, generation, key_columns, written_by)
SELECT '"public"."outbox"'::regclass, s.shard, (extract(epoch FROM now()) * 1000000)::int8, 'id,',
       CASE WHEN (@known::int8[])[s.shard + 1] > 0
                 OR EXISTS (SELECT FROM "public"."relayfleet_journal" AS p WHERE p.outbox_name = '"public"."outbox"' AND p.outbox <> '"public"."outbox"'::regclass)
            THEN '0'::xid ELSE pg_current_xact_id()::xid END
FROM (SELECT unnest(@shards::int8[])
      UNION SELECT s.shard FROM generate_series(0::int8, 31) AS s (shard) WHERE (@known::int8[])[s.shard + 1] > 0) AS s (shard)
WHERE (SELECT n.generation FROM "public"."relayfleet_journal" AS n
        WHERE n.outbox = '"public"."outbox"'::regclass AND n.shard = s.shard
        ORDER BY n.generation DESC LIMIT 1) IS NULL;

-- Takes over the journal records of shards by raising their generation in a synchronous commit.
-- That makes later writes of the previous owner fail. It skips a shard whose record is locked, for
-- example by such a write. If a record comes from a dump or is marked as restored, its lists are
-- dropped, and all rows that the outbox has at this time are in doubt.
/* relayfleet:journal_take */
WITH taken AS MATERIALIZED (
    SELECT j.ctid AS address, (j.key_columns = 'id,' AND (j.written_by = j.xmin OR j.written_by <> '0' AND age(j.xmin) >= (
        SELECT age(swapped.xmin) FROM pg_class AS t
        JOIN pg_depend AS swapped ON swapped.classid = t.tableoid AND swapped.objid = t.reltoastrelid
        JOIN pg_attribute AS created ON created.attrelid = t.oid AND created.attnum = -1
        WHERE t.oid = '"public"."relayfleet_journal"'::regclass AND swapped.xmin <> created.xmin AND age(swapped.xmin) >= 0 LIMIT 1))) AS names_these_rows
    FROM "public"."relayfleet_journal" AS j
    WHERE j.ctid = ANY (ARRAY(SELECT (
        SELECT n.ctid FROM "public"."relayfleet_journal" AS n
        WHERE n.outbox = '"public"."outbox"'::regclass AND n.shard = s.shard
        ORDER BY n.generation DESC LIMIT 1) FROM unnest(@shards::int8[]) AS s (shard)))
    FOR UPDATE OF j SKIP LOCKED
)
UPDATE "public"."relayfleet_journal" AS j
SET generation = j.generation + 1, written_by = pg_current_xact_id()::xid, outbox_name = '"public"."outbox"', key_columns = 'id,',
    entry = CASE WHEN t.names_these_rows THEN j.entry END,
    published = CASE WHEN t.names_these_rows THEN j.published END,
    restored_up_to = CASE WHEN t.names_these_rows THEN j.restored_up_to ELSE (SELECT max(o."id")::int8 FROM ONLY "public"."outbox" AS o) END
FROM taken AS t
WHERE j.ctid = t.address
RETURNING j.shard, set_config('synchronous_commit', 'on', true) AS synchronous_commit;

-- Reads the records of all shards, because an entry that names a shard may be stored in the record
-- of another.
/* relayfleet:journal_read */
SELECT j.*, statement_timestamp() AS now
FROM generate_series(0::int8, 31) AS s (shard)
CROSS JOIN LATERAL (
        SELECT n.shard, n.generation, n.entry, n.entry_shards, n.entered_at, n.failed_repeats, n.given_up, n.published,
               n.restored_up_to, n.written_at
        FROM "public"."relayfleet_journal" AS n
        WHERE n.outbox = '"public"."outbox"'::regclass AND n.shard = s.shard
        ORDER BY n.generation DESC LIMIT 1) AS j
ORDER BY s.shard;

-- Looks up rows that the journal names by their primary key, and returns the current state of those
-- that are not marked as sent, even if they have changed or failed since.
/* relayfleet:journal_rows */
SELECT c.ordinal, COALESCE(o."event_id"::text, '') AS event_id, o."id"::int8 AS number, COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash, o.xmin AS version,
       COALESCE(octet_length(o."payload"), 0) AS bytes, o."failed_at" IS NOT NULL AS is_failed, COALESCE(o."last_error"::text = left('marked as FAILED on request, because of its topic', 500), false) AS was_marked,
       COALESCE(o."next_attempt_at" BETWEEN (@written_at::timestamptz[])[c.ordinal] AND statement_timestamp(), false) AS is_replayed,
       COALESCE(o."next_attempt_at" > statement_timestamp(), false) AS is_waiting
FROM unnest(@ids::int8[], @partitions::text[]) WITH ORDINALITY AS c (id, partition, ordinal)
JOIN ONLY "public"."outbox" AS o ON o."id" = ANY (ARRAY[c.id])
WHERE CASE WHEN o."sent_at" IS NULL THEN true END
ORDER BY c.ordinal;

-- Replaces the records of a batch's shards, if each still has the expected generation. An expected
-- generation of 0 matches any. If a record does not match, or has been restored from a dump since
-- the shard was taken, the cast fails on purpose and rolls the transaction back.
-- The lower bound on the generation keeps the index scan from comparing a whole page of a record's
-- dead versions.
/* relayfleet:journal_write */
WITH written AS (
    UPDATE "public"."relayfleet_journal" AS j
    SET generation = j.generation + 1, written_at = statement_timestamp(), written_by = pg_current_xact_id()::xid,
        published = (@published::bytea[])[array_position(@shards::int8[], j.shard)],
        given_up = (@given_up::bool[])[array_position(@shards::int8[], j.shard)],
        entry = CASE WHEN j.shard = @home::int8 THEN @entry::bytea END,
        in_doubt = j.in_doubt + CASE WHEN j.shard = @home::int8 THEN @in_doubt::int8 ELSE 0 END,
        entry_shards = @entry_shards::int8, entered_at = @entered_at::timestamptz, failed_repeats = @failed_repeats::int4
    WHERE j.ctid = ANY (ARRAY(SELECT (
            SELECT n.ctid FROM "public"."relayfleet_journal" AS n
            WHERE n.outbox = '"public"."outbox"'::regclass AND n.shard = s.shard AND n.generation >= s.generation
            ORDER BY n.generation DESC LIMIT 1)
        FROM unnest(@shards::int8[], @generations::int8[]) AS s (shard, generation)))
      AND (@generations::int8[])[array_position(@shards::int8[], j.shard)] IN (0, j.generation)
      AND (j.key_columns = 'id,' AND (j.written_by = j.xmin OR j.written_by <> '0' AND age(j.xmin) >= (
        SELECT age(swapped.xmin) FROM pg_class AS t
        JOIN pg_depend AS swapped ON swapped.classid = t.tableoid AND swapped.objid = t.reltoastrelid
        JOIN pg_attribute AS created ON created.attrelid = t.oid AND created.attnum = -1
        WHERE t.oid = '"public"."relayfleet_journal"'::regclass AND swapped.xmin <> created.xmin AND age(swapped.xmin) >= 0 LIMIT 1)))
    RETURNING 1
)
SELECT (CASE WHEN count(*) = cardinality(@shards::int8[]) THEN '0'
             ELSE 'relayfleet rolls back on purpose: the journal has changed since this relay read it' END)::int4 AS assertion,
       set_config('synchronous_commit', CASE WHEN @durable::bool THEN 'on' ELSE 'off' END, true) AS synchronous_commit
FROM written;

-- How many events have been in doubt since the journal was made.
/* relayfleet:journal_in_doubt */
SELECT COALESCE(sum((SELECT n.in_doubt FROM "public"."relayfleet_journal" AS n
        WHERE n.outbox = '"public"."outbox"'::regclass AND n.shard = s.shard
        ORDER BY n.generation DESC LIMIT 1)), 0)::int8 AS in_doubt
FROM generate_series(0::int8, 31) AS s (shard);

-- After a claim has failed to convert text: lists the rows that it may have reached whose id or
-- event id is not plain ASCII. It finds them by their length, since the escape format makes each
-- other byte longer.
/* relayfleet:unreadable_find */
SELECT c.tid, c.bytes
FROM (
    SELECT q.* FROM unnest(@shards::int8[], @firsts::int8[], @lasts::int8[]) AS s (shard, first, last)
    CROSS JOIN LATERAL (
        SELECT o.ctid AS tid, convert_to(concat(o."id", ' ', o."event_id", ' ', NULL::text), getdatabaseencoding()) AS bytes
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") >= (s.shard, s.first)
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") <= (s.shard, s.last)
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id" LIMIT @limit::int8) AS q
    UNION ALL
    SELECT o.ctid, convert_to(concat(o."id", ' ', o."event_id", ' ', NULL::text), getdatabaseencoding()) FROM ONLY "public"."outbox" AS o
    WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL AND (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31) = ANY (@shards::int8[])
) AS c
WHERE length(encode(c.bytes, 'escape')) > length(c.bytes)
LIMIT 10000;

-- Fails if one of the identities cannot be converted to UTF-8.
/* relayfleet:unreadable_convert */
SELECT count(convert(i.bytes, getdatabaseencoding(), 'UTF8')) FROM unnest(@identities::bytea[]) AS i (bytes);

-- Marks waiting rows as FAILED whose id or event id cannot be converted to UTF-8. No relay can
-- claim them.
/* relayfleet:unreadable_fail */
UPDATE ONLY "public"."outbox" AS o
SET "next_attempt_at" = statement_timestamp(),
    "attempts" = LEAST(COALESCE(o."attempts", 0), 32765) + 1,
    "last_error" = left('the row cannot be read: its id, event id or partition key cannot be converted to the encoding UTF-8', 500),
    "failed_at" = statement_timestamp()
WHERE o.ctid = ANY (@tids::tid[]) AND convert_to(concat(o."id", ' ', o."event_id", ' ', NULL::text), getdatabaseencoding()) = ANY (@identities::bytea[])
  AND (o."failed_at" IS NULL AND o."sent_at" IS NULL) IS TRUE;

-- Begins each survey. It reads no row of the table: only the sequence, the snapshot and statistics.
/* relayfleet:survey_state */
SELECT LEAST((SELECT s.last_value - (NOT s.is_called)::int4 FROM public.outbox_id_seq AS s), (SELECT s.last_value - (NOT s.is_called)::int4 FROM public.outbox_id_seq AS s)) AS sequence_position,
       ARRAY(SELECT w FROM unnest(@long_writers::xid[]) AS w
             WHERE age(w) <= age(pg_snapshot_xmax(pg_current_snapshot())::xid)
                OR w = ANY (ARRAY(SELECT x::xid FROM pg_snapshot_xip(pg_current_snapshot()) AS x))) AS open_writers,
       (SELECT sum(pg_stat_get_dead_tuples(t))::int8 FROM unnest('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p)) AS t) AS dead_rows,
       (SELECT sum(pg_stat_get_tuples_updated(t))::int8 FROM unnest('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p)) AS t) AS updates,
       0::int8 AS replayed;

-- Makes search.sql use a bitmap scan, which fetches each page of the table once. A plain index scan
-- would fetch a page for each dead row.
-- With these costs at zero, the planner chooses the index of queued rows. With the statistics of an
-- empty outbox it would otherwise choose the primary key, which also has the published, delayed and
-- FAILED rows.
/* relayfleet:search_begin */
SELECT set_config('enable_bitmapscan', 'on', true), set_config('enable_indexscan', 'off', true),
       set_config('random_page_cost', '0', true), set_config('cpu_operator_cost', '0', true), set_config('cpu_index_tuple_cost', '0', true);

-- Finds the first queued row of each shard within a range of numbers. It reads the whole range, so
-- the size of the range bounds its work. It also resets the settings of search_begin.sql, which are
-- meant only for the plan of this statement.
/* relayfleet:search */
WITH before AS MATERIALIZED (
    SELECT (SELECT sum(pg_stat_get_xact_blocks_fetched(i.indexrelid) + pg_stat_get_xact_tuples_returned(i.indexrelid))::int8
     FROM pg_index AS i WHERE i.indrelid = ANY ('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p))) AS work,
           set_config('enable_bitmapscan', 'off', true), set_config('enable_indexscan', NULL, true),
           set_config('random_page_cost', NULL, true), set_config('cpu_operator_cost', NULL, true), set_config('cpu_index_tuple_cost', NULL, true)
), found AS MATERIALIZED (
    SELECT before.work, (
        SELECT COALESCE(jsonb_object_agg(f.shard, f.number), '{}') FROM (
            SELECT (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31) AS shard, min(o."id") AS number
            FROM ONLY "public"."outbox" AS o
            WHERE o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
              AND (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31) = ANY (@shards::int8[]) AND o."id" BETWEEN @first::int8 AND @last::int8
              AND o."id" <> ALL (@pending_removal::int8[])
            GROUP BY 1) AS f) AS first_numbers
    FROM before
)
SELECT found.first_numbers, (SELECT sum(pg_stat_get_xact_blocks_fetched(i.indexrelid) + pg_stat_get_xact_tuples_returned(i.indexrelid))::int8
     FROM pg_index AS i WHERE i.indrelid = ANY ('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p))) - found.work AS work FROM found;

-- The first queued row of a shard from its position on. It serves where search.sql would need too
-- many ranges.
/* relayfleet:search_head */
SELECT h.number
FROM (SELECT @shard::int8 AS shard, @first::int8 AS first, 9223372036854775807 AS last) AS s
CROSS JOIN LATERAL (
        SELECT o."id"::int8 AS number
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") >= (s.shard, s.first)
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") <= (s.shard, s.last)
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id" LIMIT 1
) AS h;

-- Reads the delayed rows of one shard from the beginning, and says whether the positions hide one:
-- from the scans for due retries, or from the lookups by key. Only the latter find a blocked row.
-- A bitmap scan would fetch fewer pages under an old snapshot. But without one, only a plain index
-- scan marks the dead entries, so that later scans skip them.
-- It also returns what it has read: the pages and entries of indexes, and the pages of the table.
/* relayfleet:search_retries */
WITH before AS MATERIALIZED (
    SELECT (SELECT sum(pg_stat_get_xact_blocks_fetched(i.indexrelid) + pg_stat_get_xact_tuples_returned(i.indexrelid))::int8
     FROM pg_index AS i WHERE i.indrelid = ANY ('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p))) AS work,
           (SELECT sum(pg_stat_get_xact_blocks_fetched(t))::int8 FROM unnest('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p)) AS t) AS pages
), found AS MATERIALIZED (
    SELECT before.*, (
        SELECT ARRAY[bool_or(k.due < @due_from::timestamptz),
                     bool_or(k.number < LEAST(@unlisted_from::int8, (@listed_firsts::int8[])[array_position(@listed_keys::int8[], k.key_hash)]))]
        FROM (
            SELECT d.key_hash, min(d.number) AS number, min(d.due) AS due FROM (
                SELECT COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash, o."id"::int8 AS number, o."next_attempt_at" AS due
                FROM ONLY "public"."outbox" AS o
                WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
                  AND (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31) = ANY (ARRAY[@shard::int8])
                  AND o."id" <> ALL (@pending_removal::int8[])
                ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."next_attempt_at") AS d
            GROUP BY d.key_hash) AS k) AS is_hidden
    FROM before
)
SELECT found.is_hidden[1] IS TRUE AS is_below_due_from, found.is_hidden[2] IS TRUE AS is_below_key_position,
       (SELECT sum(pg_stat_get_xact_blocks_fetched(i.indexrelid) + pg_stat_get_xact_tuples_returned(i.indexrelid))::int8
     FROM pg_index AS i WHERE i.indrelid = ANY ('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p))) - found.work AS index_work,
       (SELECT sum(pg_stat_get_xact_blocks_fetched(t))::int8 FROM unnest('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p)) AS t) - found.pages AS table_pages
FROM found;

-- Lists the first delayed or FAILED row of each key, with one index lookup per key however many
-- rows it has. It reads the keys that were listed before. With @is_complete it also finds all other
-- keys that have such a row from the number @unlisted_from on. The dead rows below that number are
-- ruled out in the index, without a visit to the table.
-- Without ordering by key, any row of a key may be due first, so it reads more than the first one.
-- A FAILED row that does not halt its key may be returned as skipped, so that the key's position
-- can pass it. @room limits the newly skipped rows, and is divided evenly among the keys.
/* relayfleet:delayed_heads */
WITH RECURSIVE delayed AS (
    SELECT -9223372036854775807 - 1 AS key_hash, 0 AS nth WHERE @is_complete::bool
    UNION ALL
    SELECT n.key_hash, k.nth + 1 FROM delayed AS k CROSS JOIN LATERAL (
        SELECT COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL AND COALESCE(hashtextextended(o."key"::text, 0), o."id") > k.key_hash AND o."id" >= @unlisted_from::int8
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1) AS n
    WHERE k.nth < @limit::int8
), failed AS (
    SELECT -9223372036854775807 - 1 AS key_hash, 0 AS nth WHERE @is_complete::bool
    UNION ALL
    SELECT n.key_hash, k.nth + 1 FROM failed AS k CROSS JOIN LATERAL (
        SELECT COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash FROM ONLY "public"."outbox" AS o
        WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL AND COALESCE(hashtextextended(o."key"::text, 0), o."id") > k.key_hash AND o."id" >= @unlisted_from::int8
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1) AS n
    WHERE k.nth < @limit::int8
), keys AS MATERIALIZED (
    SELECT k.key_hash, min(k.first) FILTER (WHERE NOT k.is_failed) AS first, array_agg(k.first) FILTER (WHERE k.is_failed) AS skipped FROM (
        SELECT k.*, (
        SELECT true FROM ONLY "public"."outbox" AS o
        WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" BETWEEN k.first AND k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1) IS NOT NULL AS is_failed
    FROM unnest(@skipped_keys::int8[], @skipped_numbers::int8[]) AS k (key_hash, first)
        UNION ALL
        SELECT k.*, false FROM unnest(@listed_keys::int8[], @listed_firsts::int8[]) AS k (key_hash, first)
        UNION ALL
        SELECT key_hash, @unlisted_from::int8, false FROM delayed WHERE nth > 0
        UNION ALL
        SELECT key_hash, @unlisted_from::int8, false FROM failed WHERE nth > 0) AS k
    GROUP BY k.key_hash
), room AS MATERIALIZED (
    SELECT ceil(@room::int8::numeric / GREATEST(count(*), 1))::int4 AS per_key FROM keys
)
SELECT k.key_hash, LEAST(d.number, f.number, 9223372036854775807) AS number, k.skipped || f.skipped AS skipped,
       CASE WHEN d.due <= 'epoch' THEN '0001-01-01 00:00+00' WHEN d.due < 'infinity' THEN d.due::timestamptz END AS due,
       COALESCE(d.due = 'infinity' AND (f.number < d.number) IS NOT TRUE, false) AS is_blocked
FROM room CROSS JOIN keys AS k
LEFT JOIN LATERAL (
    SELECT min(r.number) AS number, min(r.due) AS due FROM (
        SELECT o."id"::int8 AS number, o."next_attempt_at" AS due
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id"
        LIMIT 1
    ) AS r) AS d ON true
CROSS JOIN LATERAL (
    SELECT r.numbers[:room.per_key] AS skipped, r.numbers[room.per_key + 1] AS number FROM (SELECT ARRAY(
        SELECT o."id"::int8
        FROM ONLY "public"."outbox" AS o
        WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT room.per_key + 1) AS numbers OFFSET 0) AS r) AS f
WHERE d.number IS NOT NULL OR f.number IS NOT NULL OR cardinality(k.skipped || f.skipped) > 0
LIMIT @limit::int8;

-- Measures the dead rows in the indexes of delayed and FAILED rows, for the keys above @after. It
-- is used when there are more delayed or FAILED rows than backlog.sql reads. The next call goes on
-- above last_key, which is NULL at the end of both indexes.
/* relayfleet:delayed_dead */
WITH delayed AS MATERIALIZED (
    SELECT COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash FROM ONLY "public"."outbox" AS o
    WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL AND COALESCE(hashtextextended(o."key"::text, 0), o."id") > @after::int8
    ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 10000
), failed AS MATERIALIZED (
    SELECT COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash FROM ONLY "public"."outbox" AS o
    WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL AND COALESCE(hashtextextended(o."key"::text, 0), o."id") > @after::int8
    ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 10000
), before AS MATERIALIZED (
    SELECT (SELECT sum(pg_stat_get_xact_blocks_fetched(i.indexrelid) + pg_stat_get_xact_tuples_returned(i.indexrelid))::int8
     FROM pg_index AS i WHERE i.indrelid = ANY ('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p))) AS work, (SELECT sum(pg_stat_get_xact_tuples_returned(i.indexrelid))::int8 FROM pg_index AS i WHERE i.indrelid = ANY ('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p))) AS entries
), counted AS MATERIALIZED (
    SELECT before.*, (SELECT count(*) FROM delayed) + (SELECT count(*) FROM failed) AS live FROM before
), wasted AS MATERIALIZED (
    SELECT (SELECT sum(pg_stat_get_xact_blocks_fetched(i.indexrelid) + pg_stat_get_xact_tuples_returned(i.indexrelid))::int8
     FROM pg_index AS i WHERE i.indrelid = ANY ('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p))) - counted.work - counted.live - counted.live / 50 AS work,
           (SELECT sum(pg_stat_get_xact_tuples_returned(i.indexrelid))::int8 FROM pg_index AS i WHERE i.indrelid = ANY ('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p))) - counted.entries - counted.live AS entries
    FROM counted
)
SELECT wasted.work, wasted.entries,
       LEAST((SELECT max(key_hash) FROM delayed HAVING count(*) = 10000),
             (SELECT max(key_hash) FROM failed HAVING count(*) = 10000)) AS last_key
FROM wasted;

-- Makes PostgreSQL reuse the generic plan of backlog.sql, as guard.sql does for claims. Planning
-- that statement takes ten times as long as running it on an idle table.
/* relayfleet:backlog_begin */
SELECT set_config('plan_cache_mode', 'force_generic_plan', true);

-- Measures the backlog with bounded work: a count at its limit means "or more". Each shard is
-- scanned from the position that claims or the survey have reached. A shard's age is that of its
-- first row with a usable creation time.
-- A blocked row keeps the due time 'infinity' until it is claimed. Such rows count as eligible if
-- no retry and no FAILED row is left to block them, as after a replay.
-- The columns undated and unsent list the numbers of the rows that were read, so that the relay can
-- tell how long it has seen them wait.
/* relayfleet:backlog */
WITH heads AS MATERIALIZED (
    SELECT s.shard, h.number AS first, s.last
    FROM (SELECT n AS shard, (@firsts::int8[])[n + 1] AS first, 9223372036854775807 AS last FROM generate_series(0::int8, 31) AS n) AS s
    CROSS JOIN LATERAL (
        SELECT o."id"::int8 AS number
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") >= (s.shard, s.first)
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") <= (s.shard, s.last)
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id" LIMIT 1) AS h
), oldest AS MATERIALIZED (
    SELECT min(c.created) AS created FROM heads AS s CROSS JOIN LATERAL (
        SELECT q.created FROM (
        SELECT CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END AS created
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") >= (s.shard, s.first)
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") <= (s.shard, s.last)
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id" LIMIT 1000) AS q
        WHERE q.created <= statement_timestamp() LIMIT 1) AS c
), queued AS MATERIALIZED (
    SELECT q.number FROM heads AS s CROSS JOIN LATERAL (
        SELECT o."id"::int8 AS number
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") >= (s.shard, s.first)
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") <= (s.shard, s.last)
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id" LIMIT 10000) AS q
    LIMIT 10000
), due AS MATERIALIZED (
    SELECT s.shard, d.since, d.created, d.number FROM generate_series(0::int8, 31) AS s (shard) CROSS JOIN LATERAL (
        SELECT o."next_attempt_at" AS since, CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END AS created, o."id"::int8 AS number
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31) = ANY (ARRAY[s.shard]) AND o."next_attempt_at" BETWEEN COALESCE((@due_from::timestamptz[])[s.shard + 1], '-infinity') AND statement_timestamp()
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."next_attempt_at" LIMIT 10000) AS d
    LIMIT 10000
), delayed AS MATERIALIZED (
    SELECT o."next_attempt_at" AS due, CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END AS created, o."id"::int8 AS number, starts_with(o."last_error"::text, 'postponed: ') AS is_postponed
    FROM ONLY "public"."outbox" AS o WHERE @listed_keys::int8[] IS NULL AND o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
    UNION ALL
    SELECT d.* FROM unnest(@listed_keys::int8[], @listed_firsts::int8[]) AS k (key_hash, first) CROSS JOIN LATERAL (
        SELECT o."next_attempt_at", CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END, o."id"::int8, starts_with(o."last_error"::text, 'postponed: ')
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id") AS d
    LIMIT 10000
), marked AS MATERIALIZED (
    SELECT FROM (SELECT COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash, -9223372036854775807 - 1 AS first
    FROM ONLY "public"."outbox" AS o
    WHERE @listed_keys::int8[] IS NULL AND o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
      AND (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31) = ANY (ARRAY(SELECT generate_series(0::int8, 31))) AND o."next_attempt_at" = 'infinity'
    UNION ALL
    SELECT k.* FROM unnest(@listed_keys::int8[], @listed_firsts::int8[]) AS k (key_hash, first) CROSS JOIN LATERAL (
        SELECT o."next_attempt_at" AS due
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" OFFSET 0) AS d
    WHERE d.due = 'infinity') AS b
    LIMIT 10000
), failed AS MATERIALIZED (
    SELECT FROM ONLY "public"."outbox" AS o WHERE @listed_keys::int8[] IS NULL AND o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
    UNION ALL
    SELECT FROM unnest(@listed_keys::int8[], @listed_firsts::int8[]) AS k (key_hash, first) CROSS JOIN LATERAL (
        SELECT
        FROM ONLY "public"."outbox" AS o
        WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id") AS f
    UNION ALL
    SELECT FROM (SELECT k.*, (
        SELECT true FROM ONLY "public"."outbox" AS o
        WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" BETWEEN k.first AND k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1) IS NOT NULL AS is_failed
    FROM unnest(@skipped_keys::int8[], @skipped_numbers::int8[]) AS k (key_hash, first)) AS s WHERE s.is_failed
    LIMIT 10000
), before AS MATERIALIZED (
    SELECT (SELECT sum(pg_stat_get_xact_blocks_fetched(i.indexrelid) + pg_stat_get_xact_tuples_returned(i.indexrelid))::int8
     FROM pg_index AS i WHERE i.indrelid = ANY ('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p))) AS work, (SELECT sum(pg_stat_get_xact_tuples_returned(i.indexrelid))::int8 FROM pg_index AS i WHERE i.indrelid = ANY ('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p))) AS entries
), counted AS MATERIALIZED (
    SELECT before.*, (SELECT count(*) FROM delayed) + (SELECT count(*) FROM failed) AS live FROM before
), wasted AS MATERIALIZED (
    SELECT (SELECT sum(pg_stat_get_xact_blocks_fetched(i.indexrelid) + pg_stat_get_xact_tuples_returned(i.indexrelid))::int8
     FROM pg_index AS i WHERE i.indrelid = ANY ('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p))) - counted.work - counted.live - counted.live / 50 AS work,
           (SELECT sum(pg_stat_get_xact_tuples_returned(i.indexrelid))::int8 FROM pg_index AS i WHERE i.indrelid = ANY ('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p))) - counted.entries - counted.live AS entries
    FROM counted
), blocked AS MATERIALIZED (
    SELECT FROM marked WHERE EXISTS (SELECT FROM marked) AND (
        EXISTS (SELECT FROM failed) OR
       (SELECT true FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31) = ANY (ARRAY(SELECT generate_series(0::int8, 31)))
          AND o."next_attempt_at" > statement_timestamp() AND o."next_attempt_at" < 'infinity'
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."next_attempt_at" LIMIT 1))
)
SELECT statement_timestamp() AS sampled_at,
       LEAST((SELECT created FROM oldest), (SELECT min(CASE WHEN since > '1970-01-02 00:00+00' THEN since ELSE created END) FROM due)) AS oldest_eligible,
       LEAST((SELECT created FROM oldest), (SELECT min(created) FROM delayed)) AS oldest_unsent,
       LEAST((SELECT count(*) FROM queued) + (SELECT count(*) FROM due) + (SELECT count(*) FROM marked) - (SELECT count(*) FROM blocked), 10000) AS eligible,
       (SELECT count(*) FROM blocked) AS blocked,
       (SELECT count(*) FROM failed) AS failed,
       (SELECT count(*) FROM (SELECT shard FROM heads UNION SELECT shard FROM due) AS a) AS active_shards,
       (SELECT COALESCE(sum(s.n_tup_ins), 0)::int8 FROM pg_stat_user_tables AS s
        WHERE s.relid = ANY ('"public"."outbox"'::regclass::oid || ARRAY(SELECT p.relid::oid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p))) AS inserted,
       wasted.work AS dead_work, wasted.entries AS dead_entries,
       GREATEST((SELECT count(*) FROM delayed), (SELECT count(*) FROM failed)) = 10000 AS has_unread_delayed,
       (SELECT min(first) FROM heads) AS lowest_head, (SELECT max(first) FROM heads) AS highest_head,
       ARRAY(SELECT first FROM heads UNION ALL SELECT number FROM queued
             UNION ALL SELECT number FROM due WHERE since <= '1970-01-02 00:00+00') AS undated,
       ARRAY(SELECT number FROM due UNION ALL SELECT number FROM delayed) AS unsent,
       ARRAY(SELECT number FROM delayed WHERE is_postponed AND due > statement_timestamp() AND due < 'infinity') AS postponed,
       (SELECT min(created) FROM delayed WHERE is_postponed AND due < 'infinity') AS postponed_since
FROM wasted;

-- The size of the table with indexes and partitions, and how many more connections server, database
-- and role allow.
/* relayfleet:backlog_capacity */
SELECT pg_total_relation_size('"public"."outbox"'::regclass)
           + (SELECT COALESCE(sum(pg_total_relation_size(t.relid)), 0)::int8
              FROM pg_partition_tree('"public"."outbox"'::regclass) AS t
              WHERE t.relid <> '"public"."outbox"'::regclass) AS table_bytes,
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

-- Lists the ids of FAILED rows that block later events of their key. Those that block the most rows
-- in a sample of the blocked rows come first, and then the oldest. The ids are escaped, so that
-- they can be read whatever bytes they hold.
/* relayfleet:backlog_blockers */
WITH sampled AS (
    SELECT f.id, f.number, k.blocked
    FROM (
        SELECT b.key_hash, b.first, count(*) AS blocked FROM (
    SELECT COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash, -9223372036854775807 - 1 AS first
    FROM ONLY "public"."outbox" AS o
    WHERE @listed_keys::int8[] IS NULL AND o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
      AND (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31) = ANY (ARRAY(SELECT generate_series(0::int8, 31))) AND o."next_attempt_at" = 'infinity'
    UNION ALL
    SELECT k.* FROM unnest(@listed_keys::int8[], @listed_firsts::int8[]) AS k (key_hash, first) CROSS JOIN LATERAL (
        SELECT o."next_attempt_at" AS due
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" OFFSET 0) AS d
    WHERE d.due = 'infinity'
    LIMIT 10000) AS b
        GROUP BY b.key_hash, b.first ORDER BY blocked DESC, b.key_hash LIMIT 100
    ) AS k
    CROSS JOIN LATERAL (
        SELECT encode(convert_to(o."id"::text, getdatabaseencoding()), 'escape') AS id, o."id" AS number
        FROM ONLY "public"."outbox" AS o
        WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1) AS f
), oldest AS (
    SELECT k.id, k.number, 0 AS blocked
    FROM (
        (SELECT encode(convert_to(o."id"::text, getdatabaseencoding()), 'escape') AS id, o."id" AS number, COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash
         FROM ONLY "public"."outbox" AS o WHERE @listed_keys::int8[] IS NULL AND o."failed_at" IS NOT NULL AND o."sent_at" IS NULL ORDER BY o."failed_at", o."id" LIMIT 100)
        UNION ALL
        (SELECT f.id, f.number, k.key_hash FROM unnest(@listed_keys::int8[], @listed_firsts::int8[]) AS k (key_hash, first) CROSS JOIN LATERAL (
             SELECT encode(convert_to(o."id"::text, getdatabaseencoding()), 'escape') AS id, o."id" AS number, o."failed_at" AS failed_at
             FROM ONLY "public"."outbox" AS o
        WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1) AS f
         ORDER BY f.failed_at, f.number LIMIT 100)
    ) AS k
    CROSS JOIN LATERAL (
        SELECT FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" > k.number
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1) AS behind
)
SELECT b.id FROM (SELECT * FROM sampled UNION ALL SELECT * FROM oldest) AS b
GROUP BY b.id ORDER BY max(b.blocked) DESC, min(b.number)
LIMIT @limit::int8;

-- Lists the errors of the oldest FAILED rows. They are escaped, so that they can be read whatever
-- bytes they hold.
-- While the index of FAILED rows is full of dead rows, the statement finds the rows through the
-- positions of their keys instead, as backlog.sql does.
/* relayfleet:backlog_failures */
WITH oldest AS (
    (SELECT o."last_error"::text AS error, o."failed_at" AS failed_at, o."id" AS number
     FROM ONLY "public"."outbox" AS o WHERE @listed_keys::int8[] IS NULL AND o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
     ORDER BY o."failed_at", o."id" LIMIT 10)
    UNION ALL
    (SELECT f.* FROM unnest(@listed_keys::int8[], @listed_firsts::int8[]) AS k (key_hash, first) CROSS JOIN LATERAL (
        SELECT o."last_error"::text, o."failed_at", o."id"
        FROM ONLY "public"."outbox" AS o
        WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 10000) AS f
     LIMIT 10000)
    UNION ALL
    (SELECT f.* FROM unnest(@skipped_keys::int8[], @skipped_numbers::int8[]) AS k (key_hash, first) CROSS JOIN LATERAL (
        SELECT o."last_error"::text, o."failed_at", o."id" FROM ONLY "public"."outbox" AS o
        WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" BETWEEN k.first AND k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1) AS f
     LIMIT 10000)
    ORDER BY failed_at, number LIMIT 10
)
SELECT encode(convert_to(left(COALESCE(error, ''), 500), getdatabaseencoding()), 'escape') AS error FROM oldest;

-- Estimates the eligible and blocked rows from about 1,000 pages of the table. It needs no
-- statistics, which are out of date when a backlog grows. REPEATABLE picks the same pages each
-- time, so they stay cached and the result is steady. The column pages counts the sampled pages
-- whose first row belongs to the backlog.
/* relayfleet:backlog_estimate */
WITH sample AS MATERIALIZED (
    SELECT LEAST(100, 100.0 * 1000 * current_setting('block_size')::int4 / GREATEST(sum(pg_relation_size(t.relid)), 1))::float4 AS percent
    FROM (SELECT '"public"."outbox"'::regclass AS relid
          UNION SELECT p.relid FROM pg_partition_tree('"public"."outbox"'::regclass) AS p) AS t
)
SELECT count(*) AS found, count(*) FILTER (WHERE o.ctid::text LIKE '%,1)') AS pages,
       (count(*) * 100 / (SELECT percent FROM sample))::int8 AS estimate
FROM ONLY "public"."outbox" AS o TABLESAMPLE SYSTEM ((SELECT percent FROM sample)) REPEATABLE (0)
WHERE o."failed_at" IS NULL AND o."sent_at" IS NULL
      AND ((o."next_attempt_at" > statement_timestamp() AND o."next_attempt_at" < 'infinity') IS NOT TRUE OR starts_with(o."last_error"::text, 'postponed: '));

-- Counts the eligible and blocked rows, up to a higher limit than that of backlog.sql.
/* relayfleet:backlog_recount */
SELECT count(*) FROM (
    SELECT FROM (SELECT n AS shard, (@firsts::int8[])[n + 1] AS first, 9223372036854775807 AS last FROM generate_series(0::int8, 31) AS n) AS s
    CROSS JOIN LATERAL (
        SELECT
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") >= (s.shard, s.first)
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") <= (s.shard, s.last)
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id" LIMIT 100000) AS q
    UNION ALL
    SELECT FROM (SELECT o."next_attempt_at" AS due, CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END AS created, o."id"::int8 AS number, starts_with(o."last_error"::text, 'postponed: ') AS is_postponed
    FROM ONLY "public"."outbox" AS o WHERE @listed_keys::int8[] IS NULL AND o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
    UNION ALL
    SELECT d.* FROM unnest(@listed_keys::int8[], @listed_firsts::int8[]) AS k (key_hash, first) CROSS JOIN LATERAL (
        SELECT o."next_attempt_at", CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END, o."id"::int8, starts_with(o."last_error"::text, 'postponed: ')
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id") AS d) AS d
    WHERE (d.due <= statement_timestamp() OR d.due = 'infinity' OR d.is_postponed) IS TRUE
    LIMIT 100000
) AS counted;

-- Finds the first queued row and the first due retry of each shard for the audit of progress,
-- starting at the positions of the survey.
-- It skips a row that an open transaction has locked, and the later rows of its key, whether queued
-- or due, because relays publish those and remove them later. A relay stops claiming when it has
-- too many such rows, so the statement reads at most @max_passed rows of each kind in a shard, and
-- never skips the last of that many.
-- The WHERE in the last line is evaluated first. Its call of age() fixes the transaction id from
-- which all later calls count, on which "isLocked" relies.
/* relayfleet:audit_heads */
SELECT s.shard, head.number, head.due IS NOT NULL AS is_retry, COALESCE(head.due::text, '') AS version
FROM (SELECT n AS shard, (@firsts::int8[])[n + 1] AS first, 9223372036854775807 AS last FROM generate_series(0::int8, 31) AS n) AS s
LEFT JOIN LATERAL (
    SELECT o.number, (NOT o.xmax = '0' AND EXISTS (
              SELECT FROM (
                  SELECT o.xmax AS xid
                  UNION ALL
                  SELECT m.xid FROM pg_class AS c, pg_get_multixact_members(
                      CASE WHEN mxid_age(o.xmax) BETWEEN 1 AND mxid_age(c.relminmxid) THEN o.xmax END) AS m
                  WHERE c.oid = o.tableoid
              ) AS locker, pg_snapshot_xmax(pg_current_snapshot()) AS newest
              WHERE CASE WHEN age(locker.xid) <= 0 THEN false
                         WHEN age(locker.xid) <= age(newest::xid) THEN true
                         WHEN age(locker.xid) <= age(pg_snapshot_xmin(pg_current_snapshot())::xid)
                         THEN pg_xact_status((newest::text::int8 - age(locker.xid) + age(newest::xid))::text::xid8) = 'in progress' END)) AS is_locked FROM (
        SELECT o."id"::int8 AS number, o.xmax, o.tableoid
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") >= (s.shard, s.first)
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") <= (s.shard, s.last)
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id" LIMIT 1) AS o
) AS f ON true
LEFT JOIN LATERAL (
    SELECT o.number, o.due, (NOT o.xmax = '0' AND EXISTS (
              SELECT FROM (
                  SELECT o.xmax AS xid
                  UNION ALL
                  SELECT m.xid FROM pg_class AS c, pg_get_multixact_members(
                      CASE WHEN mxid_age(o.xmax) BETWEEN 1 AND mxid_age(c.relminmxid) THEN o.xmax END) AS m
                  WHERE c.oid = o.tableoid
              ) AS locker, pg_snapshot_xmax(pg_current_snapshot()) AS newest
              WHERE CASE WHEN age(locker.xid) <= 0 THEN false
                         WHEN age(locker.xid) <= age(newest::xid) THEN true
                         WHEN age(locker.xid) <= age(pg_snapshot_xmin(pg_current_snapshot())::xid)
                         THEN pg_xact_status((newest::text::int8 - age(locker.xid) + age(newest::xid))::text::xid8) = 'in progress' END)) AS is_locked FROM (
        SELECT o."id"::int8 AS number, o."next_attempt_at" AS due, o.xmax, o.tableoid
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31) = ANY (ARRAY[s.shard]) AND o."next_attempt_at" BETWEEN COALESCE((@due_from::timestamptz[])[s.shard + 1], '-infinity') AND statement_timestamp()
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."next_attempt_at" LIMIT 1) AS o
) AS d ON true
CROSS JOIN LATERAL (
    SELECT * FROM (VALUES (f.number, NULL), (d.number, d.due)) AS o (number, due)
    WHERE o.number IS NOT NULL AND (f.is_locked OR d.is_locked) IS NOT TRUE
    UNION ALL
    (SELECT DISTINCT ON (o.due IS NULL) o.number, o.due FROM (
        SELECT w.*, row_number() OVER (PARTITION BY w.due IS NULL ORDER BY w.due, w.number) AS nth,
               min(w.number) OVER (PARTITION BY w.key_hash) AS first_of_key
        FROM (
            (SELECT o."id"::int8 AS number, o."next_attempt_at" AS due, COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash, o.xmax, o.tableoid
             FROM ONLY "public"."outbox" AS o
             WHERE f.number IS NOT NULL AND o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
               AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") >= (s.shard, f.number)
               AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") <= (s.shard, s.last)
               AND o."id" <> ALL (@pending_removal::int8[])
             ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id" LIMIT @max_passed::int8)
            UNION ALL
            (SELECT o."id"::int8, o."next_attempt_at", COALESCE(hashtextextended(o."key"::text, 0), o."id"), o.xmax, o.tableoid
             FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31) = ANY (ARRAY[s.shard]) AND o."next_attempt_at" BETWEEN COALESCE((@due_from::timestamptz[])[s.shard + 1], '-infinity') AND statement_timestamp()
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."next_attempt_at" LIMIT @max_passed::int8)
        ) AS w WHERE f.is_locked OR d.is_locked
    ) AS o
    WHERE CASE WHEN o.nth = @max_passed::int8 THEN true
               WHEN o.number = o.first_of_key THEN NOT (NOT o.xmax = '0' AND EXISTS (
              SELECT FROM (
                  SELECT o.xmax AS xid
                  UNION ALL
                  SELECT m.xid FROM pg_class AS c, pg_get_multixact_members(
                      CASE WHEN mxid_age(o.xmax) BETWEEN 1 AND mxid_age(c.relminmxid) THEN o.xmax END) AS m
                  WHERE c.oid = o.tableoid
              ) AS locker, pg_snapshot_xmax(pg_current_snapshot()) AS newest
              WHERE CASE WHEN age(locker.xid) <= 0 THEN false
                         WHEN age(locker.xid) <= age(newest::xid) THEN true
                         WHEN age(locker.xid) <= age(pg_snapshot_xmin(pg_current_snapshot())::xid)
                         THEN pg_xact_status((newest::text::int8 - age(locker.xid) + age(newest::xid))::text::xid8) = 'in progress' END)) END
    ORDER BY o.due IS NULL, o.nth)
) AS head
WHERE age('3'::xid) IS NOT NULL;

-- Finds, for each shard, the first of the given published rows that still waits although no
-- transaction locks it. A trigger, a rule or a policy keeps such a row. The statement follows
-- audit_heads.sql, which passes the rows that this relay has published.
/* relayfleet:audit_pending */
SELECT s.shard, min(s.number) AS number
FROM unnest(@shards::int8[], @keys::int8[], @numbers::int8[]) AS s (shard, key_hash, number)
CROSS JOIN LATERAL (
    (SELECT o.xmax, o.tableoid FROM ONLY "public"."outbox" AS o
     WHERE o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
       AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") >= (s.shard, s.number)
       AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") <= (s.shard, s.number)
     ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id" LIMIT 1)
    UNION ALL
    (SELECT o.xmax, o.tableoid FROM ONLY "public"."outbox" AS o
     WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
       AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN s.key_hash AND s.key_hash AND o."id" BETWEEN s.number AND s.number
     ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1)
    LIMIT 1) AS o
WHERE NOT (NOT o.xmax = '0' AND EXISTS (
              SELECT FROM (
                  SELECT o.xmax AS xid
                  UNION ALL
                  SELECT m.xid FROM pg_class AS c, pg_get_multixact_members(
                      CASE WHEN mxid_age(o.xmax) BETWEEN 1 AND mxid_age(c.relminmxid) THEN o.xmax END) AS m
                  WHERE c.oid = o.tableoid
              ) AS locker, pg_snapshot_xmax(pg_current_snapshot()) AS newest
              WHERE CASE WHEN age(locker.xid) <= 0 THEN false
                         WHEN age(locker.xid) <= age(newest::xid) THEN true
                         WHEN age(locker.xid) <= age(pg_snapshot_xmin(pg_current_snapshot())::xid)
                         THEN pg_xact_status((newest::text::int8 - age(locker.xid) + age(newest::xid))::text::xid8) = 'in progress' END))
GROUP BY s.shard;

-- Part of the audit of progress: whether row security may hide rows from the role,
-- and which shards have no owner. It does not read pg_locks: the locks that it tries end with the
-- transaction.
/* relayfleet:audit_access */
WITH policy AS (
    SELECT p.polpermissive AS permissive, pg_get_expr(p.polqual, p.polrelid) = 'true' AS shows_all
    FROM pg_policy AS p
    WHERE p.polrelid = '"public"."outbox"'::regclass AND p.polcmd IN ('r', '*') AND p.polqual IS NOT NULL
      AND EXISTS (SELECT FROM unnest(p.polroles) AS r WHERE CASE WHEN r = 0 THEN true ELSE pg_has_role(r, 'USAGE') END)
)
SELECT row_security_active('"public"."outbox"'::regclass::oid)
           AND (NOT EXISTS (SELECT FROM policy WHERE permissive AND shows_all)
                OR EXISTS (SELECT FROM policy WHERE NOT permissive AND NOT shows_all)) AS rows_hidden,
       ARRAY(SELECT n::int8 FROM generate_series(0, 31) AS n
             WHERE pg_try_advisory_xact_lock_shared(@shard_key::int4, n)) AS free_shards;

-- Tells a waiting relay whether the sequence has moved. One read is enough here, unlike in
-- sequence_position.sql, because a read can be too high only while the sequence moves.
/* relayfleet:peek */
SELECT s.last_value - (NOT s.is_called)::int4 AS position FROM public.outbox_id_seq AS s;

-- The sequences that fill a column: that of its identity or default, in the table and in each
-- partition, and those that are only OWNED BY it, from which a trigger or the application draws.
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

-- The position of the sequence that orders the table: each number that it gives from here on is
-- higher.
/* relayfleet:sequence_position */
SELECT LEAST((SELECT s.last_value - (NOT s.is_called)::int4 FROM public.outbox_id_seq AS s), (SELECT s.last_value - (NOT s.is_called)::int4 FROM public.outbox_id_seq AS s));

-- Whether an unpublished row has a number above the sequence's position, so that new events of its
-- key would overtake it.
-- The searches for delayed and FAILED rows can read a whole index.
-- One lookup in the primary key usually shows that they are not needed.
/* relayfleet:sequence_behind */
SELECT
(
    SELECT o."id" FROM ONLY "public"."outbox" AS o
    WHERE o."id" > LEAST((SELECT s.last_value - (NOT s.is_called)::int4 FROM public.outbox_id_seq AS s), (SELECT s.last_value - (NOT s.is_called)::int4 FROM public.outbox_id_seq AS s))
    ORDER BY o."id" LIMIT 1
) IS NOT NULL AND
(EXISTS (
    SELECT FROM generate_series(0::int8, 31) AS n (shard) CROSS JOIN LATERAL (
        SELECT FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31) = n.shard AND o."id" > LEAST((SELECT s.last_value - (NOT s.is_called)::int4 FROM public.outbox_id_seq AS s), (SELECT s.last_value - (NOT s.is_called)::int4 FROM public.outbox_id_seq AS s))
        LIMIT 1) AS r
) OR
EXISTS (
    SELECT FROM ONLY "public"."outbox" AS o
    WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL AND o."id" > LEAST((SELECT s.last_value - (NOT s.is_called)::int4 FROM public.outbox_id_seq AS s), (SELECT s.last_value - (NOT s.is_called)::int4 FROM public.outbox_id_seq AS s))
)
OR EXISTS (
    SELECT FROM ONLY "public"."outbox" AS o
    WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL AND o."id" > LEAST((SELECT s.last_value - (NOT s.is_called)::int4 FROM public.outbox_id_seq AS s), (SELECT s.last_value - (NOT s.is_called)::int4 FROM public.outbox_id_seq AS s))
));

-- Finds the relays' own tables beside the outbox and in their own schema. Of two with one name, the
-- one that the role may use comes first, so that a table made for another fleet does not stop this
-- one. is_readable: own_table_use.sql can run on it.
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

-- Only if two of the relays' own tables have the same name: reads the time of the outbox's newest
-- record in one of them, or NULL. Records are found by the outbox's OID or, if none has that, by
-- its name, because restoring a dump gives the outbox another OID.
/* relayfleet:own_table_use */
SELECT COALESCE(
    (SELECT max(t.replayed_at) FROM "public"."relayfleet_replay" AS t WHERE t.outbox = to_regclass('"public"."outbox"')),
    (SELECT max(t.replayed_at) FROM "public"."relayfleet_replay" AS t WHERE t.outbox_name = '"public"."outbox"')) AS used_at;

-- Whether the replay's cut-off time is in the future, whether the audit table exists and may be
-- used, and what a discard needs.
/* relayfleet:replay_begin */
SELECT @before::timestamptz > statement_timestamp() AS too_early, c.oid IS NOT NULL AS exists,
       COALESCE(has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'INSERT')
           AND (SELECT bool_and(has_column_privilege(c.oid, a.attnum, 'SELECT')) FROM pg_attribute AS a
                WHERE a.attrelid = c.oid AND a.attname = ANY (@read_columns::name[])), false) AS usable,
       EXISTS (SELECT FROM pg_attribute AS a WHERE a.attrelid = c.oid AND a.attname = 'discarded_row') AS keeps_rows,
       has_table_privilege('"public"."outbox"'::regclass, 'DELETE') AS may_delete
FROM pg_namespace AS n
LEFT JOIN pg_class AS c
    ON c.relnamespace = n.oid AND c.relname = 'relayfleet_replay'
       AND c.relkind = ANY ('{r,p}'::"char"[])
WHERE n.nspname = @schema::text;

-- Counts the events that a replay has done.
/* relayfleet:replay_recorded */
SELECT count(*)
FROM "public"."relayfleet_replay" AS r
WHERE r.replay = @replay::bytea AND r.outbox = '"public"."outbox"'::regclass;

-- Allows table scans and sorts in this transaction: no index leads to SENT rows, or to the waiting
-- rows of a topic.
/* relayfleet:replay_scan */
SELECT set_config('enable_seqscan', 'on', true), set_config('enable_bitmapscan', 'on', true),
       set_config('enable_sort', 'on', true), set_config('enable_hashjoin', 'on', true);

-- Counts the rows that a replay has left, up to a limit.
/* relayfleet:replay_count */
SELECT count(*)
FROM (
    SELECT FROM ONLY "public"."outbox" AS o
    WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
  AND (o."failed_at" < @before::timestamptz) IS NOT FALSE
  AND (@since::timestamptz IS NULL OR o."failed_at" >= @since::timestamptz)
  AND o."id" = ANY (@ids::int8[])
  AND (@keys::text[] IS NULL OR o."key"::text = ANY (@keys::text[]))
  AND (@topics::text[] IS NULL OR COALESCE(o."topic"::text, '') COLLATE "C" = ANY (@topics::text[]))
  AND (@error_pattern::text IS NULL OR o."last_error"::text LIKE @error_pattern::text ESCAPE '')
      AND (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay = @replay::bytea AND r.outbox = '"public"."outbox"'::regclass
        AND r.event = COALESCE(o."event_id"::text, o."id"::text)
        AND r.id = o."id"::text) IS NULL
    LIMIT @limit::int8
) AS remaining;

-- The oldest rows that a replay has left. It locks nothing: replay.sql checks each row again.
/* relayfleet:replay_find */
SELECT o."id" AS id, NULL::text AS partition
FROM ONLY "public"."outbox" AS o
WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
  AND (o."failed_at" < @before::timestamptz) IS NOT FALSE
  AND (@since::timestamptz IS NULL OR o."failed_at" >= @since::timestamptz)
  AND o."id" = ANY (@ids::int8[])
  AND (@keys::text[] IS NULL OR o."key"::text = ANY (@keys::text[]))
  AND (@topics::text[] IS NULL OR COALESCE(o."topic"::text, '') COLLATE "C" = ANY (@topics::text[]))
  AND (@error_pattern::text IS NULL OR o."last_error"::text LIKE @error_pattern::text ESCAPE '')
  AND (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay = @replay::bytea AND r.outbox = '"public"."outbox"'::regclass
        AND r.event = COALESCE(o."event_id"::text, o."id"::text)
        AND r.id = o."id"::text) IS NULL
ORDER BY o."failed_at", o."id"
LIMIT @limit::int8;

-- Lists FAILED rows for the command line, oldest first. The values that are named in omitted are
-- not read. If a row cannot be read, the caller lists the rows again without their values, and then
-- reads each by its address.
--
-- To count the rows that a FAILED row blocks, it counts the waiting rows up to the next listed row
-- of the same key, and adds the total of that next row. So each waiting row is read only once.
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
       CASE WHEN 'blocked' <> ALL (@omitted::text[]) THEN COALESCE(hashtextextended(o."key"::text, 0), o."id") END AS ordering_key,
       o."id"::int8 AS number,
       COALESCE(o."attempts"::int8, 0) AS attempts, CASE WHEN o."created_at" BETWEEN '1970-01-02 00:00+00' AND statement_timestamp() + interval '48 hours' THEN o."created_at" END AS created_at, o."failed_at" AS failed_at
FROM ONLY "public"."outbox" AS o
WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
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
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") = ANY (ARRAY[k.ordering_key]) AND o."id" > k.number AND o."id" <= k.next_number
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 10000) AS w
) AS b
ORDER BY k.failed_at, k.number;

-- Turns rows into retries that are due at once, and writes their audit records in the same
-- statement. Concurrent runs of one replay collide on the audit table's key, so no row is replayed
-- twice. IS TRUE hides the conditions from the planner, so that it can only use the primary key.
-- A republish has the statistics updated before it returns, because claims go by them; see
-- "republishedFrom".
/* relayfleet:replay */
WITH replayed AS (
    UPDATE ONLY "public"."outbox" AS o
    SET "attempts" = 0, "failed_at" = NULL, "sent_at" = NULL, "next_attempt_at" = statement_timestamp()
    WHERE o."id" = ANY (@ids::int8[])
      AND (o."failed_at" IS NOT NULL AND o."sent_at" IS NULL AND o."failed_at" < @before::timestamptz) IS TRUE
      AND (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay = @replay::bytea AND r.outbox = '"public"."outbox"'::regclass
        AND r.event = COALESCE(o."event_id"::text, o."id"::text)
        AND r.id = o."id"::text) IS NULL
    RETURNING o."id" AS id, NULL::text AS partition, COALESCE(o."event_id"::text, o."id"::text) AS event, o."last_error"::text AS error
), recorded AS (
    INSERT INTO "public"."relayfleet_replay" (replay, event, id, outbox, reason, requested_by, previous_error, outbox_name)
    SELECT @replay::bytea, d.event, d.id::text, '"public"."outbox"'::regclass, @reason::text, @requested_by::text, min(d.error), '"public"."outbox"'
    FROM replayed AS d
    GROUP BY d.event, d.id
)
SELECT d.id, d.partition FROM replayed AS d;

-- Moves FAILED rows into the audit table, in one statement. A row is kept as json, which unlike
-- jsonb accepts any payload. Rows with the same ids in several partitions share one audit record,
-- which then holds an array of them. IS TRUE keeps the planner from using any index but the primary
-- key.
/* relayfleet:discard */
WITH discarded AS (
    DELETE FROM ONLY "public"."outbox" AS o
    WHERE o."id" = ANY (@ids::int8[])
      AND (o."failed_at" IS NOT NULL AND o."sent_at" IS NULL) IS TRUE
      AND (o."failed_at" < @before::timestamptz) IS NOT FALSE
      AND (@topics::text[] IS NULL OR COALESCE(o."topic"::text, '') COLLATE "C" = ANY (@topics::text[]))
      AND (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay = @replay::bytea AND r.outbox = '"public"."outbox"'::regclass
        AND r.event = COALESCE(o."event_id"::text, o."id"::text)
        AND r.id = o."id"::text) IS NULL
    RETURNING o."id" AS id, NULL::text AS partition, COALESCE(o."event_id"::text, o."id"::text) AS event,
              o."last_error"::text AS error, to_json(o.*) AS content
), recorded AS (
    INSERT INTO "public"."relayfleet_replay" (replay, event, id, outbox, reason, requested_by, previous_error, discarded_row, outbox_name)
    SELECT @replay::bytea, d.event, d.id::text, '"public"."outbox"'::regclass, @reason::text, @requested_by::text, min(d.error),
           CASE WHEN count(*) = 1 THEN (array_agg(d.content))[1] ELSE json_agg(d.content) END, '"public"."outbox"'
    FROM discarded AS d
    GROUP BY d.event, d.id
)
SELECT d.id, d.partition FROM discarded AS d;

-- Makes waiting rows of the selected topics FAILED and writes the audit records, in one statement.
-- It skips locked rows, so it cannot deadlock with a relay. With claims by shard it also sets the
-- due time, so that a row is retried if a user clears its failure time by hand.
/* relayfleet:mark_failed */
WITH locked AS MATERIALIZED (
    SELECT o."id" AS id, o."last_error"::text AS error
    FROM ONLY "public"."outbox" AS o
    WHERE o."id" = ANY (@ids::int8[])
      AND ((o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL OR o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL)) IS TRUE
      AND (@topics::text[] IS NULL OR COALESCE(o."topic"::text, '') COLLATE "C" = ANY (@topics::text[]))
      AND (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay = @replay::bytea AND r.outbox = '"public"."outbox"'::regclass
        AND r.event = COALESCE(o."event_id"::text, o."id"::text)
        AND r.id = o."id"::text) IS NULL
    FOR NO KEY UPDATE OF o SKIP LOCKED
), replayed AS (
    UPDATE ONLY "public"."outbox" AS o
    SET "next_attempt_at" = statement_timestamp(), "failed_at" = statement_timestamp(),
        "last_error" = left('marked as FAILED on request, because of its topic', 500)
    FROM locked AS c
    WHERE o."id" = ANY (ARRAY[c.id])
    RETURNING o."id" AS id, NULL::text AS partition, COALESCE(o."event_id"::text, o."id"::text) AS event, c.error
), recorded AS (
    INSERT INTO "public"."relayfleet_replay" (replay, event, id, outbox, reason, requested_by, previous_error, outbox_name)
    SELECT @replay::bytea, d.event, d.id::text, '"public"."outbox"'::regclass, @reason::text, @requested_by::text, min(d.error), '"public"."outbox"'
    FROM replayed AS d
    GROUP BY d.event, d.id
)
SELECT d.id, d.partition FROM replayed AS d;

-- Counts the rows of a replay that are FAILED again, and those that still wait. The others are
-- published or discarded.
/* relayfleet:replay_outcome */
SELECT count(*) FILTER (WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL) AS failed, count(*) FILTER (WHERE (o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL OR o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL)) AS pending
FROM ONLY "public"."outbox" AS o
WHERE o."id" = ANY (ARRAY(
          SELECT r.id::int8 FROM "public"."relayfleet_replay" AS r
          WHERE r.replay = @replay::bytea AND r.outbox = '"public"."outbox"'::regclass))
  AND NOT (
      SELECT true FROM "public"."relayfleet_replay" AS r
      WHERE r.replay = @replay::bytea AND r.outbox = '"public"."outbox"'::regclass
        AND r.event = COALESCE(o."event_id"::text, o."id"::text)
        AND r.id = o."id"::text) IS NULL;

-- Wakes the relays after a batch of a replay, which inserts nothing and so fires no trigger. The
-- commit is asynchronous, because it must not wait for a standby while it holds NOTIFY's lock.
/* relayfleet:replay_wake */
SELECT pg_notify('relayfleet_' || '"public"."outbox"'::regclass::oid::text, ''), set_config('synchronous_commit', 'off', true);

-- Marks the start of a drain: no row that is committed by now has a higher number, or a version
-- from a later transaction. OFFSET 0 keeps the planner on the indexes of unpublished rows.
/* relayfleet:drain_start */
SELECT statement_timestamp() AS time, pg_snapshot_xmax(pg_current_snapshot())::xid AS next_transaction,
       (SELECT max(o."id")::int8 FROM ONLY "public"."outbox" AS o) AS highest;

-- Lists the unpublished rows that may have been committed at the start of a drain, except those
-- that wait for an earlier row of their key. Rows that are not due yet are listed only if the due
-- rows do not reach the limit.
/* relayfleet:drain_left */
WITH waiting AS MATERIALIZED (
    SELECT q.id, '-infinity'::timestamptz AS due
    FROM (SELECT n AS shard, -9223372036854775807 - 1 AS first, @highest::int8 AS last FROM generate_series(0::int8, 31) AS n) AS s
    CROSS JOIN LATERAL (
        SELECT o."id" AS id
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") >= (s.shard, s.first)
          AND ((COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") <= (s.shard, s.last)
          AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY (COALESCE(hashtextextended(o."key"::text, 0), o."id") & 31), o."id") AS q
    UNION ALL
    SELECT k.id, CASE WHEN k.due = 'infinity' THEN '-infinity' ELSE k.due END
    FROM (
        SELECT
               DISTINCT ON (COALESCE(hashtextextended(o."key"::text, 0), o."id"))
               o."id" AS id, COALESCE(hashtextextended(o."key"::text, 0), o."id") AS key_hash, o."id" AS number,
               o."next_attempt_at" AS due, -9223372036854775807 - 1 AS first
        FROM ONLY "public"."outbox" AS o
        WHERE o."next_attempt_at" IS NOT NULL AND o."failed_at" IS NULL AND o."sent_at" IS NULL
          AND o."id" <= @highest::int8 AND o."id" <> ALL (@pending_removal::int8[])
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id") AS k
    WHERE (k.number > (
        SELECT o."id"
        FROM ONLY "public"."outbox" AS o
        WHERE o."failed_at" IS NOT NULL AND o."sent_at" IS NULL
          AND COALESCE(hashtextextended(o."key"::text, 0), o."id") BETWEEN k.key_hash AND k.key_hash AND o."id" >= k.first
        ORDER BY COALESCE(hashtextextended(o."key"::text, 0), o."id"), o."id" LIMIT 1)) IS NOT TRUE
), due AS MATERIALIZED (
    SELECT w.id FROM waiting AS w WHERE w.due <= statement_timestamp() LIMIT 10000
)
SELECT d.id::text AS id, true AS is_due FROM due AS d
UNION ALL
(SELECT w.id::text, false FROM waiting AS w
 WHERE (SELECT count(*) FROM due) < 10000 AND (w.due <= statement_timestamp()) IS NOT TRUE
 ORDER BY w.due LIMIT 10000);

CREATE INDEX "outbox_shards" ON "public"."outbox" ((COALESCE(hashtextextended("key"::text, 0), "id") & 31), "id")
    WHERE "next_attempt_at" IS NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "outbox_due" ON "public"."outbox" ((COALESCE(hashtextextended("key"::text, 0), "id") & 31), "next_attempt_at")
    WHERE "next_attempt_at" IS NOT NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "outbox_delayed" ON "public"."outbox" (COALESCE(hashtextextended("key"::text, 0), "id"), "id")
    WHERE "next_attempt_at" IS NOT NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "outbox_halted" ON "public"."outbox" (COALESCE(hashtextextended("key"::text, 0), "id"), "id")
    WHERE "failed_at" IS NOT NULL AND "sent_at" IS NULL;
CREATE INDEX "outbox_failed" ON "public"."outbox" ("failed_at", "id") WHERE "failed_at" IS NOT NULL AND "sent_at" IS NULL;
