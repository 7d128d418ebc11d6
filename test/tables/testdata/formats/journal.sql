-- The DDL that commit 2ea1c47 prints, and the rows that it left.
CREATE TABLE "public"."outbox" (
    id              bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    event_id        uuid        NOT NULL DEFAULT gen_random_uuid(),
    topic           text,
    key             text,
    payload         bytea,
    headers         jsonb       CHECK (jsonb_typeof(headers) = 'object' OR headers IN ('null', '[]')),
    created_at      timestamptz DEFAULT statement_timestamp(),
    attempts        integer,
    next_attempt_at timestamptz,
    failed_at       timestamptz,
    last_error      text,
    sent_at         timestamptz
);
ALTER TABLE "public"."outbox" SET (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 20000, autovacuum_vacuum_cost_delay = 0);
CREATE INDEX "outbox_shards" ON "public"."outbox" ((COALESCE(hashtextextended("key"::text, 0), "id") & 31), "id")
    WHERE "next_attempt_at" IS NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "outbox_due" ON "public"."outbox" ((COALESCE(hashtextextended("key"::text, 0), "id") & 31), "next_attempt_at")
    WHERE "next_attempt_at" IS NOT NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "outbox_delayed" ON "public"."outbox" (COALESCE(hashtextextended("key"::text, 0), "id"), "id")
    WHERE "next_attempt_at" IS NOT NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "outbox_halted" ON "public"."outbox" (COALESCE(hashtextextended("key"::text, 0), "id"), "id")
    WHERE "failed_at" IS NOT NULL AND "sent_at" IS NULL;
CREATE INDEX "outbox_failed" ON "public"."outbox" ("failed_at", "id") WHERE "failed_at" IS NOT NULL AND "sent_at" IS NULL;
CREATE OR REPLACE FUNCTION "public"."relayfleet_wake_outbox"() RETURNS trigger LANGUAGE plpgsql
    AS 'BEGIN IF pg_catalog.current_setting(''lock_timeout'') = ''0'' THEN PERFORM pg_catalog.pg_notify(pg_catalog.concat(''relayfleet_'', TG_RELID), ''''); END IF; RETURN NULL; END';
CREATE OR REPLACE TRIGGER relayfleet_wake AFTER INSERT ON "public"."outbox" FOR EACH STATEMENT
    WHEN (CASE WHEN pg_catalog.current_setting('max_prepared_transactions') = '0'
          THEN NOT pg_catalog.pg_try_advisory_xact_lock_shared(1919249505, '"public"."outbox"'::regclass::oid::int4)
          ELSE false END)
    EXECUTE FUNCTION "public"."relayfleet_wake_outbox"();
CREATE SCHEMA IF NOT EXISTS "relayfleet";
CREATE TABLE IF NOT EXISTS "relayfleet"."relayfleet_journal" (
    outbox          regclass    NOT NULL,
    shard           bigint      NOT NULL,
    generation      bigint      NOT NULL,
    entry           bytea,
    entry_shards    bigint      NOT NULL DEFAULT 0,
    entered_at      timestamptz NOT NULL DEFAULT now(),
    failed_repeats  integer     NOT NULL DEFAULT 0,
    given_up        boolean     NOT NULL DEFAULT false,
    published       bytea,
    restored_up_to  bigint,
    in_doubt        bigint      NOT NULL DEFAULT 0,
    written_at      timestamptz NOT NULL DEFAULT now(),
    written_by      xid         NOT NULL,
    outbox_name     text,
    key_columns     text,
    PRIMARY KEY (outbox, shard, generation)
);
ALTER TABLE "relayfleet"."relayfleet_journal" ALTER entry SET STORAGE EXTERNAL, ALTER published SET STORAGE EXTERNAL;
CREATE TABLE IF NOT EXISTS "relayfleet"."relayfleet_replay" (
    replay          bytea       NOT NULL,
    event           text        NOT NULL,
    id              text        NOT NULL,
    outbox          regclass    NOT NULL,
    reason          text        NOT NULL,
    requested_by    text        NOT NULL,
    previous_error  text,
    replayed_at     timestamptz NOT NULL DEFAULT statement_timestamp(),
    discarded_row   json,
    PRIMARY KEY (replay, outbox, event, id)
);
CREATE TABLE IF NOT EXISTS "relayfleet"."relayfleet_crashes" (
    outbox          regclass    NOT NULL,
    shard           integer     NOT NULL CONSTRAINT relayfleet_adoption CHECK (shard >= -1),
    retries         boolean     NOT NULL,
    crashes         integer     NOT NULL,
    sending         boolean     NOT NULL,
    isolated_row    text        NOT NULL,
    recorded_at     timestamptz NOT NULL,
    PRIMARY KEY (outbox, shard, retries)
);
GRANT USAGE ON SCHEMA "public" TO "relay_role";
GRANT SELECT ON TABLE "public"."outbox" TO "relay_role";
GRANT UPDATE ("attempts", "next_attempt_at", "sent_at", "failed_at", "last_error")
    ON TABLE "public"."outbox" TO "relay_role";
GRANT USAGE ON SCHEMA "relayfleet" TO "relay_role";
GRANT SELECT, INSERT, UPDATE ON TABLE "relayfleet"."relayfleet_crashes" TO "relay_role";
GRANT SELECT, INSERT ON TABLE "relayfleet"."relayfleet_replay" TO "relay_role";
GRANT SELECT, INSERT, UPDATE ON TABLE "relayfleet"."relayfleet_journal" TO "relay_role";
GRANT DELETE ON TABLE "public"."outbox" TO "relay_role";
GRANT SELECT ON SEQUENCE "public"."outbox_id_seq" TO "relay_role";
INSERT INTO public.outbox (id, event_id, topic, key, payload, headers, created_at, attempts, next_attempt_at, failed_at, last_error, sent_at) OVERRIDING SYSTEM VALUE VALUES
	(3, '31676a74-046d-46ef-8d52-82e8a2994122', 'no topic!', 'replayed', '\x7b7d', NULL, '2020-01-01 16:51:26.832626+00', 1, '2020-01-01 16:51:27.887406+00', '2020-01-01 16:51:27.887176+00', 'the event''s own topic has an invalid name', NULL),
	(4, '0e133d02-014b-4b45-8629-fd2490ea5ffe', 'no topic!', 'unwanted', '\x7b7d', NULL, '2020-01-01 16:51:27.921108+00', 1, '2020-01-01 16:51:28.046113+00', '2020-01-01 16:51:28.04597+00', 'the event''s own topic has an invalid name', NULL),
	(5, '2cb76ce2-4d5d-406c-9128-c17654d0fede', NULL, 'in flight', '\x7b7d', NULL, '2020-01-01 16:51:28.131129+00', NULL, NULL, NULL, NULL, NULL),
	(6, '59c49704-1dec-4da9-9f5e-d832e4164800', NULL, 'waiting', '\x7b7d', NULL, '2020-01-01 16:51:28.522079+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO relayfleet.relayfleet_crashes (outbox, shard, retries, crashes, sending, isolated_row, recorded_at) VALUES
	('public.outbox', -1, false, 0, false, 'served', '2020-01-01 16:51:23.147343+00'),
	('public.outbox', 16, false, 0, false, '', '2020-01-01 16:51:25.323142+00'),
	('public.outbox', 17, false, 0, false, '', '2020-01-01 16:51:25.323142+00'),
	('public.outbox', 13, true, 0, false, '', '2020-01-01 16:51:27.893599+00');
INSERT INTO relayfleet.relayfleet_journal (outbox, shard, generation, entry, entry_shards, entered_at, failed_repeats, given_up, published, restored_up_to, in_doubt, written_at, written_by, outbox_name, key_columns) VALUES
	('public.outbox', 29, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 4, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 0, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 10, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 9, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 7, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 15, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 6, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 26, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 12, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 24, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 19, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 25, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 31, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 30, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 21, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 14, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 3, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 28, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 22, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 13, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 1, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 5, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 18, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 2, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 27, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 17, 1799167884609390, NULL, 0, '2020-01-01 16:51:24.649639+00', 0, false, '\x01020231000000031cacd1d19e', NULL, 0, '2020-01-01 16:51:25.237774+00', '816', '"public"."outbox"', 'id,'),
	('public.outbox', 16, 1799167884609390, NULL, 0, '2020-01-01 16:51:24.649639+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:25.237774+00', '816', '"public"."outbox"', 'id,'),
	('public.outbox', 20, 1799167884609389, '\x010a6b66616b65f4978bdca690a1d2910100e693e3aaad95b206020c6f726465727320a0ab603dada6b1570189cd86b2231eef00f4978bdca690a1d29101000200020235000000035179f48af2', 1048576, '2020-01-01 16:51:28.134843+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:28.149334+00', '851', '"public"."outbox"', 'id,'),
	('public.outbox', 23, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 11, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,'),
	('public.outbox', 8, 1799167884609388, NULL, 0, '2020-01-01 16:51:24.609387+00', 0, false, NULL, NULL, 0, '2020-01-01 16:51:24.609387+00', '810', '"public"."outbox"', 'id,');
INSERT INTO relayfleet.relayfleet_replay (replay, event, id, outbox, reason, requested_by, previous_error, replayed_at, discarded_row) VALUES
	('\x75ed45bd128b5c01b57434abc08cf51d3da8f0f0de1a678fdd8a5bd9f4f5d196', 'c7da05c9-12cb-40f4-96df-3e8906a5424c', '2', 'public.outbox', 'stored', 'test', 'the event''s own topic has an invalid name', '2020-01-01 16:51:26.700317+00', '{"id":2,"event_id":"c7da05c9-12cb-40f4-96df-3e8906a5424c","topic":"no topic!","key":"discarded","payload":"\\x7b7d","headers":null,"created_at":"2027-01-05T16:51:21.178136+00:00","attempts":1,"next_attempt_at":"2027-01-05T16:51:25.280602+00:00","failed_at":"2020-01-01T00:00:00+00:00","last_error":"the event''s own topic has an invalid name","sent_at":null}'),
	('\x0e41046c6b7b1d62062157ee8f8577a90f20794d3c0bee540604d314f453e8a1', '31676a74-046d-46ef-8d52-82e8a2994122', '3', 'public.outbox', 'stored', 'test', 'the event''s own topic has an invalid name', '2020-01-01 16:51:27.696682+00', NULL);
SELECT pg_catalog.setval('public.outbox_id_seq', 6, true);
