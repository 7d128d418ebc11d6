-- The tables of the first build that stores the retention, and a dump of the rows that it left. The
-- records have the oids of the original database, as after a restore.
CREATE TABLE "public"."kept" (
    id              bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    event_id        uuid        NOT NULL DEFAULT gen_random_uuid(),
    topic           text,
    key             text,
    payload         json,
    headers         jsonb       CHECK (jsonb_typeof(headers) = 'object' OR headers IN ('null', '[]')),
    created_at      timestamptz DEFAULT statement_timestamp(),
    attempts        integer,
    next_attempt_at timestamptz,
    failed_at       timestamptz,
    last_error      text,
    sent_at         timestamptz
);
ALTER TABLE "public"."kept" SET (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 20000, autovacuum_vacuum_cost_delay = 0);
ALTER TABLE "public"."kept" SET (vacuum_truncate = false, toast.vacuum_truncate = false);
CREATE INDEX "kept_shards" ON "public"."kept" ((COALESCE(hashtextextended("key"::text, 0), "id") & 31), "id")
    WHERE "next_attempt_at" IS NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "kept_due" ON "public"."kept" ((COALESCE(hashtextextended("key"::text, 0), "id") & 31), "next_attempt_at")
    WHERE "next_attempt_at" IS NOT NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "kept_delayed" ON "public"."kept" (COALESCE(hashtextextended("key"::text, 0), "id"), "id")
    WHERE "next_attempt_at" IS NOT NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "kept_halted" ON "public"."kept" (COALESCE(hashtextextended("key"::text, 0), "id"), "id")
    WHERE "failed_at" IS NOT NULL AND "sent_at" IS NULL;
CREATE INDEX "kept_failed" ON "public"."kept" ("failed_at", "id") WHERE "failed_at" IS NOT NULL AND "sent_at" IS NULL;
CREATE SCHEMA IF NOT EXISTS "relayfleet";
CREATE TABLE IF NOT EXISTS "relayfleet"."relayfleet_replay" (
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
CREATE TABLE IF NOT EXISTS "relayfleet"."relayfleet_crashes" (
    outbox          oid         NOT NULL,
    shard           integer     NOT NULL CONSTRAINT relayfleet_adoption CHECK (shard >= -1),
    retries         boolean     NOT NULL,
    crashes         integer     NOT NULL,
    sending         boolean     NOT NULL,
    isolated_row    text        NOT NULL,
    recorded_at     timestamptz NOT NULL,
    outbox_name     text,
    PRIMARY KEY (outbox, shard, retries)
) WITH (
    vacuum_truncate = false, toast.vacuum_truncate = false
);
CREATE TABLE IF NOT EXISTS "relayfleet"."relayfleet_destination" (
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
GRANT SELECT ON TABLE "relayfleet"."relayfleet_destination" TO PUBLIC;
GRANT USAGE ON SCHEMA "relayfleet" TO PUBLIC;
GRANT USAGE ON SCHEMA "public" TO "relay_role";
GRANT SELECT ON TABLE "public"."kept" TO "relay_role";
GRANT UPDATE ("attempts", "next_attempt_at", "sent_at", "failed_at", "last_error")
    ON TABLE "public"."kept" TO "relay_role";
GRANT USAGE ON SCHEMA "relayfleet" TO "relay_role";
GRANT SELECT, INSERT, UPDATE ON TABLE "relayfleet"."relayfleet_crashes" TO "relay_role";
GRANT SELECT (replay, event, id, outbox, replayed_at, outbox_name), INSERT ON TABLE "relayfleet"."relayfleet_replay" TO "relay_role";
GRANT SELECT ON SEQUENCE "public"."kept_id_seq" TO "relay_role";
GRANT SELECT, INSERT, UPDATE, DELETE ON TABLE "relayfleet"."relayfleet_destination" TO "relay_role";
CREATE TABLE "public"."kept_for_an_hour" (
    id              bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    event_id        uuid        NOT NULL DEFAULT gen_random_uuid(),
    topic           text,
    key             text,
    payload         json,
    headers         jsonb       CHECK (jsonb_typeof(headers) = 'object' OR headers IN ('null', '[]')),
    created_at      timestamptz DEFAULT statement_timestamp(),
    attempts        integer,
    next_attempt_at timestamptz,
    failed_at       timestamptz,
    last_error      text,
    sent_at         timestamptz
);
ALTER TABLE "public"."kept_for_an_hour" SET (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 20000, autovacuum_vacuum_cost_delay = 0);
ALTER TABLE "public"."kept_for_an_hour" SET (vacuum_truncate = false, toast.vacuum_truncate = false);
CREATE INDEX "kept_for_an_hour_shards" ON "public"."kept_for_an_hour" ((COALESCE(hashtextextended("key"::text, 0), "id") & 31), "id")
    WHERE "next_attempt_at" IS NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "kept_for_an_hour_due" ON "public"."kept_for_an_hour" ((COALESCE(hashtextextended("key"::text, 0), "id") & 31), "next_attempt_at")
    WHERE "next_attempt_at" IS NOT NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "kept_for_an_hour_delayed" ON "public"."kept_for_an_hour" (COALESCE(hashtextextended("key"::text, 0), "id"), "id")
    WHERE "next_attempt_at" IS NOT NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "kept_for_an_hour_halted" ON "public"."kept_for_an_hour" (COALESCE(hashtextextended("key"::text, 0), "id"), "id")
    WHERE "failed_at" IS NOT NULL AND "sent_at" IS NULL;
CREATE INDEX "kept_for_an_hour_failed" ON "public"."kept_for_an_hour" ("failed_at", "id") WHERE "failed_at" IS NOT NULL AND "sent_at" IS NULL;
CREATE INDEX "kept_for_an_hour_sent" ON "public"."kept_for_an_hour" ("sent_at") WHERE "sent_at" IS NOT NULL;
GRANT SELECT ON TABLE "public"."kept_for_an_hour" TO "relay_role";
GRANT UPDATE ("attempts", "next_attempt_at", "sent_at", "failed_at", "last_error")
    ON TABLE "public"."kept_for_an_hour" TO "relay_role";
GRANT DELETE ON TABLE "public"."kept_for_an_hour" TO "relay_role";
GRANT SELECT ON SEQUENCE "public"."kept_for_an_hour_id_seq" TO "relay_role";
CREATE TABLE "public"."outbox" (
    id              bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    event_id        uuid        NOT NULL DEFAULT gen_random_uuid(),
    topic           text,
    key             text,
    payload         json,
    headers         jsonb       CHECK (jsonb_typeof(headers) = 'object' OR headers IN ('null', '[]')),
    created_at      timestamptz DEFAULT statement_timestamp(),
    attempts        integer,
    next_attempt_at timestamptz,
    failed_at       timestamptz,
    last_error      text,
    sent_at         timestamptz
);
ALTER TABLE "public"."outbox" SET (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 20000, autovacuum_vacuum_cost_delay = 0);
ALTER TABLE "public"."outbox" SET (vacuum_truncate = false, toast.vacuum_truncate = false);
CREATE INDEX "outbox_shards" ON "public"."outbox" ((COALESCE(hashtextextended("key"::text, 0), "id") & 31), "id")
    WHERE "next_attempt_at" IS NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "outbox_due" ON "public"."outbox" ((COALESCE(hashtextextended("key"::text, 0), "id") & 31), "next_attempt_at")
    WHERE "next_attempt_at" IS NOT NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "outbox_delayed" ON "public"."outbox" (COALESCE(hashtextextended("key"::text, 0), "id"), "id")
    WHERE "next_attempt_at" IS NOT NULL AND "failed_at" IS NULL AND "sent_at" IS NULL;
CREATE INDEX "outbox_halted" ON "public"."outbox" (COALESCE(hashtextextended("key"::text, 0), "id"), "id")
    WHERE "failed_at" IS NOT NULL AND "sent_at" IS NULL;
CREATE INDEX "outbox_failed" ON "public"."outbox" ("failed_at", "id") WHERE "failed_at" IS NOT NULL AND "sent_at" IS NULL;
GRANT SELECT ON TABLE "public"."outbox" TO "relay_role";
GRANT UPDATE ("attempts", "next_attempt_at", "sent_at", "failed_at", "last_error")
    ON TABLE "public"."outbox" TO "relay_role";
GRANT DELETE ON TABLE "public"."outbox" TO "relay_role";
GRANT SELECT ON SEQUENCE "public"."outbox_id_seq" TO "relay_role";
INSERT INTO public.kept (id, event_id, topic, key, payload, headers, created_at, attempts, next_attempt_at, failed_at, last_error, sent_at) OVERRIDING SYSTEM VALUE VALUES (1, '21fcca0f-a8a7-4332-ac72-fed5dc3fad6c', NULL, 'published', '{}', NULL, '2027-01-10 04:20:14.52475+00', NULL, NULL, NULL, NULL, '2027-01-10 04:20:14.990752+00');
INSERT INTO public.kept (id, event_id, topic, key, payload, headers, created_at, attempts, next_attempt_at, failed_at, last_error, sent_at) OVERRIDING SYSTEM VALUE VALUES (2, 'faecf507-4070-4fce-9467-f381397d83a7', NULL, 'waiting', '{}', NULL, '2027-01-10 04:20:15.199476+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.kept_for_an_hour (id, event_id, topic, key, payload, headers, created_at, attempts, next_attempt_at, failed_at, last_error, sent_at) OVERRIDING SYSTEM VALUE VALUES (1, 'a599935d-82e4-4de4-a870-faa7671dc0db', NULL, 'published', '{}', NULL, '2027-01-10 04:20:15.458289+00', NULL, NULL, NULL, NULL, '2027-01-10 04:20:15.861765+00');
INSERT INTO public.kept_for_an_hour (id, event_id, topic, key, payload, headers, created_at, attempts, next_attempt_at, failed_at, last_error, sent_at) OVERRIDING SYSTEM VALUE VALUES (2, '6c1c89a9-63a5-48fa-8f1c-6aecd0828348', NULL, 'waiting', '{}', NULL, '2027-01-10 04:20:16.027777+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.outbox (id, event_id, topic, key, payload, headers, created_at, attempts, next_attempt_at, failed_at, last_error, sent_at) OVERRIDING SYSTEM VALUE VALUES (2, '77e44aae-5517-494e-9048-a7e66a0a367c', NULL, 'waiting', '{}', NULL, '2027-01-10 04:20:16.650103+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO relayfleet.relayfleet_crashes (outbox, shard, retries, crashes, sending, isolated_row, recorded_at, outbox_name) VALUES (16387, -1, false, -1, false, 'served', '2027-01-10 04:20:14.725317+00', '"public"."kept"');
INSERT INTO relayfleet.relayfleet_crashes (outbox, shard, retries, crashes, sending, isolated_row, recorded_at, outbox_name) VALUES (16387, 17, false, 0, false, '', '2027-01-10 04:20:14.993299+00', NULL);
INSERT INTO relayfleet.relayfleet_crashes (outbox, shard, retries, crashes, sending, isolated_row, recorded_at, outbox_name) VALUES (16454, -1, false, -3600, false, 'served', '2027-01-10 04:20:15.648289+00', '"public"."kept_for_an_hour"');
INSERT INTO relayfleet.relayfleet_crashes (outbox, shard, retries, crashes, sending, isolated_row, recorded_at, outbox_name) VALUES (16454, 17, false, 0, false, '', '2027-01-10 04:20:15.863551+00', NULL);
INSERT INTO relayfleet.relayfleet_crashes (outbox, shard, retries, crashes, sending, isolated_row, recorded_at, outbox_name) VALUES (16473, -1, false, 0, false, 'served', '2027-01-10 04:20:16.378145+00', '"public"."outbox"');
INSERT INTO relayfleet.relayfleet_crashes (outbox, shard, retries, crashes, sending, isolated_row, recorded_at, outbox_name) VALUES (16473, 17, false, 0, false, '', '2027-01-10 04:20:16.55416+00', NULL);
SELECT pg_catalog.setval('public.kept_for_an_hour_id_seq', 2, true);
SELECT pg_catalog.setval('public.kept_id_seq', 2, true);
SELECT pg_catalog.setval('public.outbox_id_seq', 2, true);
