-- A dump of a table that commit d7b6bc3f took over and served.
CREATE TABLE public.outbox (
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    event_id uuid NOT NULL,
    topic text,
    key text,
    payload text NOT NULL,
    created_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    sent_at timestamp with time zone,
    headers jsonb DEFAULT '{}'::jsonb NOT NULL,
    attempts integer,
    next_attempt_at timestamp with time zone,
    failed_at timestamp with time zone,
    last_error text,
    relay_seq bigint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='20000', autovacuum_vacuum_cost_delay='0', vacuum_truncate='false', toast.vacuum_truncate='false');
CREATE SEQUENCE public.outbox_relay_seq_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER SEQUENCE public.outbox_relay_seq_seq OWNED BY public.outbox.relay_seq;
CREATE TABLE public.relayfleet_crashes (
    outbox oid NOT NULL,
    shard integer NOT NULL,
    retries boolean NOT NULL,
    crashes integer NOT NULL,
    sending boolean NOT NULL,
    isolated_row text NOT NULL,
    recorded_at timestamp with time zone NOT NULL,
    outbox_name text,
    CONSTRAINT relayfleet_adoption CHECK ((shard >= '-1'::integer))
)
WITH (vacuum_truncate='false', toast.vacuum_truncate='false');
CREATE TABLE public.relayfleet_destination (
    outbox_schema text NOT NULL,
    outbox_table text NOT NULL,
    fleet_uid text NOT NULL,
    fleet_name text NOT NULL,
    cluster_id text NOT NULL,
    topic text NOT NULL,
    topic_from_column text NOT NULL,
    topic_from_template text NOT NULL,
    has_published boolean NOT NULL,
    recorded_at timestamp with time zone DEFAULT now() NOT NULL
);
CREATE TABLE public.relayfleet_replay (
    replay bytea NOT NULL,
    event text NOT NULL,
    id text NOT NULL,
    outbox oid NOT NULL,
    reason text NOT NULL,
    requested_by text NOT NULL,
    previous_error text,
    replayed_at timestamp with time zone DEFAULT statement_timestamp() NOT NULL,
    discarded_row json,
    outbox_name text
);
ALTER TABLE ONLY public.outbox ALTER COLUMN relay_seq SET DEFAULT nextval('public.outbox_relay_seq_seq'::regclass);
INSERT INTO public.outbox (id, event_id, topic, key, payload, created_at, sent_at, headers, attempts, next_attempt_at, failed_at, last_error, relay_seq) VALUES
	('3242fcab-35d7-4a3f-8725-933ae27039dd', '64484228-f52e-4601-af2e-be20cb00a8da', NULL, 'old', '{}', '2020-01-01 16:53:54.036782+00', '2020-01-01 16:53:53.996232+00', '{}', NULL, NULL, NULL, NULL, -1000000000000000),
	('a834b62c-09d2-4a09-9b60-a3d5177ddfb7', 'd2513b34-d445-4cd1-82c0-08c64ca3f791', NULL, 'old', '{}', '2020-01-01 16:53:54.036898+00', '2020-01-01 16:53:53.996232+00', '{}', NULL, NULL, NULL, NULL, -1000000000000000),
	('0797965e-2ecd-4e68-a106-42c1dd7cb22c', '59cf3d33-6a5f-4479-829c-99697556115a', NULL, 'old', '{}', '2020-01-01 16:53:54.036904+00', '2020-01-01 16:53:53.996232+00', '{}', NULL, NULL, NULL, NULL, -1000000000000000),
	('28d0b004-c073-4928-bc5c-c94e90682e4c', 'ea0327c0-a31c-46ac-becb-71841e8fa35e', NULL, 'published', '{}', '2020-01-01 16:54:05.063927+00', '2020-01-01 16:54:17.791943+00', '{}', NULL, NULL, NULL, NULL, 1),
	('25b776d4-e3e1-43a2-af0c-6a3221d959b8', '0f43377f-7fc8-4c09-9a11-f795d78fb3f7', 'no topic!', 'replayed', '{}', '2020-01-01 16:54:26.069502+00', NULL, '{}', 1, '2020-01-01 16:54:35.309306+00', '2020-01-01 16:54:35.309157+00', 'the event''s own topic has an invalid name', 3),
	('fbb26734-3502-4f5d-881b-b9abc76aed7c', 'c9cf35e3-016a-4b7d-83da-fc6b091261db', 'no topic!', 'unwanted', '{}', '2020-01-01 16:54:35.476175+00', NULL, '{}', 1, '2020-01-01 16:54:35.982278+00', '2020-01-01 16:54:35.982174+00', 'the event''s own topic has an invalid name', 4),
	('5ccc013b-d065-4153-8a7f-b51a47ea6f4f', 'be1d2549-52eb-46d0-a3fe-679b34381873', NULL, 'in flight', '{}', '2020-01-01 16:54:36.055009+00', NULL, '{}', NULL, NULL, NULL, NULL, 5),
	('ebdcd8c2-e75c-4ce0-84ab-712f30fa1a59', 'c6b05454-c8f5-4879-8d61-3d50f563f5a4', NULL, 'waiting', '{}', '2020-01-01 16:54:37.19817+00', NULL, '{}', NULL, NULL, NULL, NULL, 6);
INSERT INTO public.relayfleet_crashes (outbox, shard, retries, crashes, sending, isolated_row, recorded_at, outbox_name) VALUES
	('public.outbox'::regclass, -1, false, 0, false, 'served', '2020-01-01 16:54:11.549787+00', '"public"."outbox"'),
	('public.outbox'::regclass, 16, false, 0, false, '', '2020-01-01 16:54:18.243549+00', NULL),
	('public.outbox'::regclass, 17, false, 0, false, '', '2020-01-01 16:54:18.243549+00', NULL),
	('public.outbox'::regclass, 13, true, 0, false, '', '2020-01-01 16:54:35.376304+00', NULL);
INSERT INTO public.relayfleet_destination (outbox_schema, outbox_table, fleet_uid, fleet_name, cluster_id, topic, topic_from_column, topic_from_template, has_published, recorded_at) VALUES
	('public', 'outbox', 'uid-of-orders', 'shop/orders', 'kfake', 'orders', 'topic', '', true, '2020-01-01 16:54:21.497786+00');
INSERT INTO public.relayfleet_replay (replay, event, id, outbox, reason, requested_by, previous_error, replayed_at, discarded_row, outbox_name) VALUES
	('\x75ed45bd128b5c01b57434abc08cf51d3da8f0f0de1a678fdd8a5bd9f4f5d196', '15dd7f9a-e324-4b56-be4d-266ed08f3604', 'f688095a-bdd7-47c7-bab4-ca915ef09ec5', 'public.outbox'::regclass, 'stored', 'test', 'the event''s own topic has an invalid name', '2020-01-01 16:54:25.307108+00', '{"id":"f688095a-bdd7-47c7-bab4-ca915ef09ec5","event_id":"15dd7f9a-e324-4b56-be4d-266ed08f3604","topic":"no topic!","key":"discarded","payload":"{}","created_at":"2027-01-05T16:54:05.130303+00:00","sent_at":null,"headers":{},"attempts":1,"next_attempt_at":"2027-01-05T16:54:17.916318+00:00","failed_at":"2020-01-01T00:00:00+00:00","last_error":"the event''s own topic has an invalid name","relay_seq":2}', '"public"."outbox"'),
	('\x0e41046c6b7b1d62062157ee8f8577a90f20794d3c0bee540604d314f453e8a1', '0f43377f-7fc8-4c09-9a11-f795d78fb3f7', '25b776d4-e3e1-43a2-af0c-6a3221d959b8', 'public.outbox'::regclass, 'stored', 'test', 'the event''s own topic has an invalid name', '2020-01-01 16:54:34.267175+00', NULL, '"public"."outbox"');
SELECT pg_catalog.setval('public.outbox_relay_seq_seq', 6, true);
ALTER TABLE ONLY public.outbox
    ADD CONSTRAINT outbox_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.relayfleet_crashes
    ADD CONSTRAINT relayfleet_crashes_pkey PRIMARY KEY (outbox, shard, retries);
ALTER TABLE ONLY public.relayfleet_destination
    ADD CONSTRAINT relayfleet_destination_pkey PRIMARY KEY (outbox_schema, outbox_table);
ALTER TABLE ONLY public.relayfleet_replay
    ADD CONSTRAINT relayfleet_replay_pkey PRIMARY KEY (replay, outbox, event, id);
CREATE INDEX outbox_delayed ON public.outbox USING btree (COALESCE(hashtextextended(key, (0)::bigint), relay_seq), relay_seq) WHERE ((next_attempt_at IS NOT NULL) AND (failed_at IS NULL) AND (sent_at IS NULL));
CREATE INDEX outbox_due ON public.outbox USING btree (((COALESCE(hashtextextended(key, (0)::bigint), relay_seq) & (31)::bigint)), next_attempt_at) WHERE ((next_attempt_at IS NOT NULL) AND (failed_at IS NULL) AND (sent_at IS NULL));
CREATE INDEX outbox_failed ON public.outbox USING btree (failed_at, relay_seq) WHERE ((failed_at IS NOT NULL) AND (sent_at IS NULL));
CREATE INDEX outbox_halted ON public.outbox USING btree (COALESCE(hashtextextended(key, (0)::bigint), relay_seq), relay_seq) WHERE ((failed_at IS NOT NULL) AND (sent_at IS NULL));
CREATE INDEX outbox_shards ON public.outbox USING btree (((COALESCE(hashtextextended(key, (0)::bigint), relay_seq) & (31)::bigint)), relay_seq) WHERE ((next_attempt_at IS NULL) AND (failed_at IS NULL) AND (sent_at IS NULL));
CREATE TRIGGER relayfleet_wake AFTER INSERT ON public.outbox FOR EACH STATEMENT WHEN (
        CASE
            WHEN (current_setting('max_prepared_transactions'::text) <> '0'::text) THEN false
            WHEN pg_try_advisory_xact_lock_shared(1919249505, (('public.outbox'::regclass)::oid)::integer) THEN false
            WHEN ((current_setting('lock_timeout'::text) = '0'::text) AND (current_setting('synchronous_standby_names'::text) = ''::text)) THEN (pg_notify(concat('relayfleet_', ('public.outbox'::regclass)::oid), ''::text) IS NULL)
            ELSE false
        END) EXECUTE FUNCTION suppress_redundant_updates_trigger();
GRANT USAGE ON SCHEMA public TO relay_role;
GRANT SELECT ON TABLE public.outbox TO relay_role;
GRANT UPDATE(sent_at) ON TABLE public.outbox TO relay_role;
GRANT UPDATE(attempts) ON TABLE public.outbox TO relay_role;
GRANT UPDATE(next_attempt_at) ON TABLE public.outbox TO relay_role;
GRANT UPDATE(failed_at) ON TABLE public.outbox TO relay_role;
GRANT UPDATE(last_error) ON TABLE public.outbox TO relay_role;
GRANT USAGE ON SEQUENCE public.outbox_relay_seq_seq TO PUBLIC;
GRANT SELECT ON SEQUENCE public.outbox_relay_seq_seq TO relay_role;
GRANT SELECT,INSERT,UPDATE ON TABLE public.relayfleet_crashes TO relay_role;
GRANT SELECT ON TABLE public.relayfleet_destination TO PUBLIC;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.relayfleet_destination TO relay_role;
GRANT SELECT,INSERT ON TABLE public.relayfleet_replay TO relay_role;
