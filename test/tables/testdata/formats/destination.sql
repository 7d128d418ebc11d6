-- The DDL that commit 6a60cc34 prints, and the rows that it left.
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
CREATE OR REPLACE TRIGGER relayfleet_wake AFTER INSERT ON "public"."outbox" FOR EACH STATEMENT
    WHEN (CASE WHEN pg_catalog.current_setting('max_prepared_transactions') <> '0' THEN false
               WHEN pg_catalog.pg_try_advisory_xact_lock_shared(1919249505, '"public"."outbox"'::regclass::oid::int4) THEN false
               WHEN pg_catalog.current_setting('lock_timeout') = '0' AND pg_catalog.current_setting('synchronous_standby_names') = ''
               THEN pg_catalog.pg_notify(pg_catalog.concat('relayfleet_', '"public"."outbox"'::regclass::oid), '') IS NULL
               ELSE false END)
    EXECUTE FUNCTION pg_catalog.suppress_redundant_updates_trigger();
CREATE TABLE IF NOT EXISTS "public"."relayfleet_journal" (
    outbox          oid         NOT NULL,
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
ALTER TABLE "public"."relayfleet_journal" ALTER entry SET STORAGE EXTERNAL, ALTER published SET STORAGE EXTERNAL;
CREATE TABLE IF NOT EXISTS "public"."relayfleet_replay" (
    replay          bytea       NOT NULL,
    event           text        NOT NULL,
    id              text        NOT NULL,
    outbox          oid         NOT NULL,
    reason          text        NOT NULL,
    requested_by    text        NOT NULL,
    previous_error  text,
    replayed_at     timestamptz NOT NULL DEFAULT statement_timestamp(),
    discarded_row   json,
    outbox_name     text,
    PRIMARY KEY (replay, outbox, event, id)
);
CREATE TABLE IF NOT EXISTS "public"."relayfleet_crashes" (
    outbox          oid         NOT NULL,
    shard           integer     NOT NULL CONSTRAINT relayfleet_adoption CHECK (shard >= -1),
    retries         boolean     NOT NULL,
    crashes         integer     NOT NULL,
    sending         boolean     NOT NULL,
    isolated_row    text        NOT NULL,
    recorded_at     timestamptz NOT NULL,
    outbox_name     text,
    PRIMARY KEY (outbox, shard, retries)
);
CREATE TABLE IF NOT EXISTS "public"."relayfleet_destination" (
    outbox_schema        text        NOT NULL,
    outbox_table         text        NOT NULL,
    fleet_uid            text        NOT NULL,
    fleet_name           text        NOT NULL,
    cluster_id           text        NOT NULL,
    topic                text        NOT NULL,
    topic_from_column    text        NOT NULL,
    topic_from_template  text        NOT NULL,
    has_published        boolean     NOT NULL,
    recorded_at          timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (outbox_schema, outbox_table)
);
GRANT SELECT ON TABLE "public"."relayfleet_destination" TO PUBLIC;
GRANT USAGE ON SCHEMA "public" TO "relay_role";
GRANT SELECT ON TABLE "public"."outbox" TO "relay_role";
GRANT UPDATE ("attempts", "next_attempt_at", "sent_at", "failed_at", "last_error")
    ON TABLE "public"."outbox" TO "relay_role";
GRANT SELECT, INSERT, UPDATE ON TABLE "public"."relayfleet_crashes" TO "relay_role";
GRANT SELECT, INSERT ON TABLE "public"."relayfleet_replay" TO "relay_role";
GRANT SELECT, INSERT, UPDATE ON TABLE "public"."relayfleet_journal" TO "relay_role";
GRANT DELETE ON TABLE "public"."outbox" TO "relay_role";
GRANT SELECT ON SEQUENCE "public"."outbox_id_seq" TO "relay_role";
GRANT SELECT, INSERT, UPDATE, DELETE ON TABLE "public"."relayfleet_destination" TO "relay_role";
INSERT INTO public.outbox (id, event_id, topic, key, payload, headers, created_at, attempts, next_attempt_at, failed_at, last_error, sent_at) OVERRIDING SYSTEM VALUE VALUES
	(3, 'dcf77268-f1e6-491e-93cb-3e9c10dba73c', 'no topic!', 'replayed', '\x7b7d', NULL, '2020-01-01 16:54:23.474489+00', 1, '2020-01-01 16:54:31.963776+00', '2020-01-01 16:54:31.963601+00', 'the event''s own topic has an invalid name', NULL),
	(4, 'dee14b29-2ff3-4d20-83ba-3c99b12a3448', 'no topic!', 'unwanted', '\x7b7d', NULL, '2020-01-01 16:54:32.690977+00', 1, '2020-01-01 16:54:33.350048+00', '2020-01-01 16:54:33.349914+00', 'the event''s own topic has an invalid name', NULL),
	(5, 'a877cdcd-99fa-4670-977a-6f477f456cf6', NULL, 'in flight', '\x7b7d', NULL, '2020-01-01 16:54:33.498265+00', NULL, NULL, NULL, NULL, NULL),
	(6, 'f0fcd286-1bad-49d0-85b5-aa5acddf0eba', NULL, 'waiting', '\x7b7d', NULL, '2020-01-01 16:54:34.577478+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.relayfleet_crashes (outbox, shard, retries, crashes, sending, isolated_row, recorded_at, outbox_name) VALUES
	('public.outbox'::regclass, -1, false, 0, false, 'served', '2020-01-01 16:54:08.986341+00', '"public"."outbox"'),
	('public.outbox'::regclass, 16, false, 0, false, '', '2020-01-01 16:54:15.681009+00', NULL),
	('public.outbox'::regclass, 17, false, 0, false, '', '2020-01-01 16:54:15.681009+00', NULL),
	('public.outbox'::regclass, 13, true, 0, false, '', '2020-01-01 16:54:31.998938+00', NULL);
INSERT INTO public.relayfleet_destination (outbox_schema, outbox_table, fleet_uid, fleet_name, cluster_id, topic, topic_from_column, topic_from_template, has_published, recorded_at) VALUES
	('public', 'outbox', 'uid-of-orders', 'shop/orders', 'kfake', 'orders', 'topic', '', true, '2020-01-01 16:54:18.726976+00');
INSERT INTO public.relayfleet_journal (outbox, shard, generation, entry, entry_shards, entered_at, failed_repeats, given_up, published, restored_up_to, in_doubt, written_at, written_by, outbox_name, key_columns) VALUES
	('public.outbox'::regclass, 29, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 4, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 0, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 10, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 9, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 7, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 15, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 6, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 26, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 12, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 24, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 19, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 25, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 31, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 30, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 21, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 14, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 3, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 28, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 22, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 1, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 5, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 18, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 2, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 27, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 17, 1799168054041462, NULL, 0, '2020-01-01 16:54:14.104552+00', 0, false, '\x0102023100000003b0acd1bbad', NULL, 0, '2020-01-01 16:54:15.416365+00', '1088', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 16, 1799168054041462, NULL, 0, '2020-01-01 16:54:14.104552+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:15.416365+00', '1088', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 13, 1799168054041462, NULL, 0, '0001-01-01 00:00:00+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:32.419398+00', '1156', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 20, 1799168054041461, '\x010a6b66616b65f892fe8ec89294c4cf0100dcd980cdae95b206020c6f726465727320fe88fe0f421fbbfbb51ac6d5554659c800f892fe8ec89294c4cf01000200020235000000048979f410be', 1048576, '2020-01-01 16:54:33.636551+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:33.789468+00', '1164', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 23, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 11, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,'),
	('public.outbox'::regclass, 8, 1799168054041460, NULL, 0, '2020-01-01 16:54:14.041459+00', 0, false, NULL, NULL, 0, '2020-01-01 16:54:14.041459+00', '1082', '"public"."outbox"', 'id,');
INSERT INTO public.relayfleet_replay (replay, event, id, outbox, reason, requested_by, previous_error, replayed_at, discarded_row, outbox_name) VALUES
	('\x75ed45bd128b5c01b57434abc08cf51d3da8f0f0de1a678fdd8a5bd9f4f5d196', '589fa200-fa9c-4f04-85c2-b808a96ed437', '2', 'public.outbox'::regclass, 'stored', 'test', 'the event''s own topic has an invalid name', '2020-01-01 16:54:22.838043+00', '{"id":2,"event_id":"589fa200-fa9c-4f04-85c2-b808a96ed437","topic":"no topic!","key":"discarded","payload":"\\x7b7d","headers":null,"created_at":"2027-01-05T16:54:02.155861+00:00","attempts":1,"next_attempt_at":"2027-01-05T16:54:15.592499+00:00","failed_at":"2020-01-01T00:00:00+00:00","last_error":"the event''s own topic has an invalid name","sent_at":null}', '"public"."outbox"'),
	('\x0e41046c6b7b1d62062157ee8f8577a90f20794d3c0bee540604d314f453e8a1', 'dcf77268-f1e6-491e-93cb-3e9c10dba73c', '3', 'public.outbox'::regclass, 'stored', 'test', 'the event''s own topic has an invalid name', '2020-01-01 16:54:30.002453+00', NULL, '"public"."outbox"');
SELECT pg_catalog.setval('public.outbox_id_seq', 6, true);
