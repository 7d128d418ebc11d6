-- The DDL that commit 64e1924 prints, and the rows that it left.
CREATE TABLE "public"."outbox" (
    id              bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    event_id        uuid        NOT NULL,
    topic           text,
    key             text,
    payload         bytea,
    headers         jsonb       NOT NULL DEFAULT '{}' CHECK (jsonb_typeof(headers) = 'object'),
    priority        smallint    NOT NULL DEFAULT 0,
    status          text        NOT NULL DEFAULT 'READY' CHECK (status IN ('READY', 'INPROGRESS', 'SENT', 'FAILED')),
    generation      bigint      NOT NULL DEFAULT 0,
    claim_token     uuid,
    attempts        integer     NOT NULL DEFAULT 0,
    lease_until     timestamptz,
    next_attempt_at timestamptz NOT NULL DEFAULT statement_timestamp(),
    created_at      timestamptz NOT NULL DEFAULT statement_timestamp(),
    sent_at         timestamptz,
    failed_at       timestamptz,
    last_error      text,
    CHECK ((status = 'INPROGRESS') = (lease_until IS NOT NULL)),
    CHECK ((status = 'FAILED') = (failed_at IS NOT NULL))
);
ALTER TABLE "public"."outbox" SET (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 20000, autovacuum_vacuum_cost_delay = 0);
CREATE INDEX "outbox_queue" ON "public"."outbox"
    ((CASE WHEN "status" = 'INPROGRESS' THEN "lease_until" ELSE "next_attempt_at" END), "id")
    WHERE "status" = ANY ('{"READY","INPROGRESS"}') AND ("status" <> 'INPROGRESS' OR "attempts" < 2);
CREATE INDEX "outbox_suspects" ON "public"."outbox" ("attempts" DESC, "lease_until", "id")
    WHERE "status" = 'INPROGRESS' AND "attempts" >= 2;
CREATE INDEX "outbox_failed" ON "public"."outbox" ("failed_at", "id") WHERE "status" = 'FAILED';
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
CREATE INDEX "outbox_ordered" ON "public"."outbox" ("key", "id") WHERE "status" = ANY ('{"READY","INPROGRESS"}');
CREATE INDEX "outbox_halted" ON "public"."outbox" ("key", "id") WHERE "status" = 'FAILED';
GRANT USAGE ON SCHEMA "public" TO "relay_role";
GRANT SELECT ON TABLE "public"."outbox" TO "relay_role";
GRANT UPDATE ("status", "generation", "claim_token", "attempts", "lease_until", "next_attempt_at", "sent_at", "failed_at", "last_error")
    ON TABLE "public"."outbox" TO "relay_role";
GRANT SELECT, INSERT ON TABLE "public"."relayfleet_replay" TO "relay_role";
INSERT INTO public.outbox (id, event_id, topic, key, payload, headers, priority, status, generation, claim_token, attempts, lease_until, next_attempt_at, created_at, sent_at, failed_at, last_error) OVERRIDING SYSTEM VALUE VALUES
	(1, '6a35be52-f4f6-4de0-8f56-fd9d43ed1eb2', NULL, 'published', '\x7b7d', '{}', 0, 'SENT', 1, '274a5cf9-b542-43d4-8558-8ff680b304e0', 1, NULL, '2020-01-01 16:51:20.984687+00', '2020-01-01 16:51:20.984687+00', '2020-01-01 16:51:23.516236+00', NULL, NULL),
	(2, '22ceed03-c12c-4dd2-b667-ef670efaa55d', 'no topic!', 'replayed', '\x7b7d', '{}', 0, 'FAILED', 3, '274a5cf9-e6aa-419b-9600-e74537a8a561', 1, NULL, '2020-01-01 16:51:25.044484+00', '2020-01-01 16:51:20.999051+00', NULL, '2020-01-01 16:51:25.217951+00', 'the event''s own topic has an invalid name'),
	(3, 'c2382d43-b5ae-4e28-9d43-54a7f14381d0', 'no topic!', 'unwanted', '\x7b7d', '{}', 0, 'FAILED', 1, '274a5cf9-f5ea-4e42-99de-f83179663166', 1, NULL, '2020-01-01 16:51:25.256115+00', '2020-01-01 16:51:25.256115+00', NULL, '2020-01-01 16:51:25.402263+00', 'the event''s own topic has an invalid name'),
	(4, 'e1fc26fb-82b5-400d-a7f6-506d70ac7050', NULL, 'in flight', '\x7b7d', '{}', 0, 'INPROGRESS', 1, '274a5cf9-ba19-403a-af13-f8abb768643e', 1, '2020-01-01 16:51:55.505218+00', '2020-01-01 16:51:25.466468+00', '2020-01-01 16:51:25.466468+00', NULL, NULL, NULL),
	(5, '363b6047-7523-456e-a477-a255a53b42ac', NULL, 'waiting', '\x7b7d', '{}', 0, 'READY', 0, NULL, 0, NULL, '2020-01-01 16:51:26.057158+00', '2020-01-01 16:51:26.057158+00', NULL, NULL, NULL);
INSERT INTO public.relayfleet_replay (replay, event, id, outbox, reason, requested_by, previous_error, replayed_at) VALUES
	('\x0e41046c6b7b1d62062157ee8f8577a90f20794d3c0bee540604d314f453e8a1', '22ceed03-c12c-4dd2-b667-ef670efaa55d', '2', 'public.outbox', 'stored', 'test', 'the event''s own topic has an invalid name', '2020-01-01 16:51:25.044484+00');
SELECT pg_catalog.setval('public.outbox_id_seq', 5, true);
