-- The DDL that commit ffe2a5c prints, and the rows that it left.
CREATE TABLE "public"."outbox" (
    id              bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    event_id        uuid        NOT NULL,
    topic           text,
    key             text,
    payload         bytea,
    headers         jsonb       CHECK (jsonb_typeof(headers) = 'object'),
    created_at      timestamptz NOT NULL DEFAULT statement_timestamp(),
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
CREATE TABLE IF NOT EXISTS "public"."relayfleet_replay" (
    replay          bytea       NOT NULL,
    event           text        NOT NULL,
    id              text        NOT NULL,
    outbox          regclass    NOT NULL,
    reason          text        NOT NULL,
    requested_by    text        NOT NULL,
    previous_error  text,
    replayed_at     timestamptz NOT NULL DEFAULT statement_timestamp(),
    PRIMARY KEY (replay, outbox, event, id)
);
CREATE TABLE IF NOT EXISTS "public"."relayfleet_crashes" (
    outbox          regclass    NOT NULL,
    shard           integer     NOT NULL,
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
GRANT SELECT, INSERT, UPDATE ON TABLE "public"."relayfleet_crashes" TO "relay_role";
GRANT SELECT, INSERT ON TABLE "public"."relayfleet_replay" TO "relay_role";
GRANT DELETE ON TABLE "public"."outbox" TO "relay_role";
GRANT SELECT ON SEQUENCE "public"."outbox_id_seq" TO "relay_role";
INSERT INTO public.outbox (id, event_id, topic, key, payload, headers, created_at, attempts, next_attempt_at, failed_at, last_error, sent_at) OVERRIDING SYSTEM VALUE VALUES
	(2, '395a560d-e8a1-4578-9906-d4ee2f5366a3', 'no topic!', 'replayed', '\x7b7d', NULL, '2020-01-01 16:51:21.118603+00', 1, '2020-01-01 16:51:27.528599+00', '2020-01-01 16:51:27.528507+00', 'the event''s own topic has an invalid name', NULL),
	(3, 'ef8997e6-3721-4317-ab2f-e05f93e6e80f', 'no topic!', 'unwanted', '\x7b7d', NULL, '2020-01-01 16:51:27.613159+00', 1, '2020-01-01 16:51:27.797408+00', '2020-01-01 16:51:27.797265+00', 'the event''s own topic has an invalid name', NULL),
	(4, '747be502-2d51-4334-b89a-3e35b75ab935', NULL, 'in flight', '\x7b7d', NULL, '2020-01-01 16:51:27.835352+00', NULL, NULL, NULL, NULL, NULL),
	(5, 'ef4f3589-d0be-4f83-8c62-879e218b23a3', NULL, 'waiting', '\x7b7d', NULL, '2020-01-01 16:51:28.37308+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.relayfleet_crashes (outbox, shard, retries, crashes, sending, isolated_row, recorded_at) VALUES
	('public.outbox', 13, false, 0, false, '', '2020-01-01 16:51:24.461867+00'),
	('public.outbox', 17, false, 0, false, '', '2020-01-01 16:51:24.461867+00'),
	('public.outbox', 13, true, 0, false, '', '2020-01-01 16:51:27.538787+00');
INSERT INTO public.relayfleet_replay (replay, event, id, outbox, reason, requested_by, previous_error, replayed_at) VALUES
	('\x0e41046c6b7b1d62062157ee8f8577a90f20794d3c0bee540604d314f453e8a1', '395a560d-e8a1-4578-9906-d4ee2f5366a3', '2', 'public.outbox', 'stored', 'test', 'the event''s own topic has an invalid name', '2020-01-01 16:51:25.985247+00');
SELECT pg_catalog.setval('public.outbox_id_seq', 5, true);
