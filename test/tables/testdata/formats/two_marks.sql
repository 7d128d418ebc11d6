-- A dump of a table that commit 469871bb took over and served.
CREATE TABLE public.outbox (
    id bigint NOT NULL,
    event_id uuid DEFAULT gen_random_uuid() NOT NULL,
    payload text NOT NULL,
    topic text,
    key text,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    headers jsonb DEFAULT '{}'::jsonb NOT NULL,
    attempts integer,
    next_attempt_at timestamp with time zone,
    sent_at timestamp with time zone,
    failed_at timestamp with time zone,
    last_error text,
    done_at timestamp with time zone
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='20000', autovacuum_vacuum_cost_delay='0', vacuum_truncate='false', toast.vacuum_truncate='false');
CREATE SEQUENCE public.outbox_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER SEQUENCE public.outbox_id_seq OWNED BY public.outbox.id;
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
ALTER TABLE ONLY public.outbox ALTER COLUMN id SET DEFAULT nextval('public.outbox_id_seq'::regclass);
INSERT INTO public.outbox (id, event_id, payload, topic, key, created_at, headers, attempts, next_attempt_at, sent_at, failed_at, last_error, done_at) VALUES
	(1, 'f7e02813-8dfb-448a-8c6d-d1be5cd459ff', '{}', NULL, 'old', '2020-01-01 16:56:05.035904+00', '{}', NULL, NULL, '2020-01-01 16:56:05.035904+00', NULL, NULL, '2020-01-01 16:56:05.035904+00'),
	(2, 'b4590f25-ed89-4bc1-964b-9ed04e72c735', '{}', NULL, 'published', '2020-01-01 16:56:07.572937+00', '{}', NULL, NULL, NULL, NULL, NULL, '2020-01-01 16:56:09.509686+00'),
	(4, '8f5ea6c9-620d-4f7e-bc98-20df41e5a096', '{}', 'no topic!', 'replayed', '2020-01-01 16:56:10.910171+00', '{}', 1, '2020-01-01 16:56:12.238994+00', NULL, '2020-01-01 16:56:12.23882+00', 'the event''s own topic has an invalid name', NULL),
	(5, 'da282e6b-5919-4f48-9b25-f9df560039fb', '{}', 'no topic!', 'unwanted', '2020-01-01 16:56:12.459041+00', '{}', 1, '2020-01-01 16:56:12.587402+00', NULL, '2020-01-01 16:56:12.587271+00', 'the event''s own topic has an invalid name', NULL),
	(6, '9edd1347-5f3c-4b9d-a931-9be2bb3d4933', '{}', NULL, 'in flight', '2020-01-01 16:56:12.676473+00', '{}', NULL, NULL, NULL, NULL, NULL, NULL),
	(7, 'a36c262e-90ac-4269-8c06-2b74718165be', '{}', NULL, 'waiting', '2020-01-01 16:56:13.033972+00', '{}', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.relayfleet_crashes (outbox, shard, retries, crashes, sending, isolated_row, recorded_at, outbox_name) VALUES
	('public.outbox'::regclass, -1, false, 0, false, 'served', '2020-01-01 16:56:08.621549+00', '"public"."outbox"'),
	('public.outbox'::regclass, 16, false, 0, false, '', '2020-01-01 16:56:09.534613+00', NULL),
	('public.outbox'::regclass, 17, false, 0, false, '', '2020-01-01 16:56:09.534613+00', NULL),
	('public.outbox'::regclass, 13, true, 0, false, '', '2020-01-01 16:56:12.2681+00', NULL);
INSERT INTO public.relayfleet_destination (outbox_schema, outbox_table, fleet_uid, fleet_name, cluster_id, topic, topic_from_column, topic_from_template, has_published, recorded_at) VALUES
	('public', 'outbox', 'uid-of-orders', 'shop/orders', 'kfake', 'orders', 'topic', '', false, '2020-01-01 16:56:08.943395+00');
INSERT INTO public.relayfleet_replay (replay, event, id, outbox, reason, requested_by, previous_error, replayed_at, discarded_row, outbox_name) VALUES
	('\x75ed45bd128b5c01b57434abc08cf51d3da8f0f0de1a678fdd8a5bd9f4f5d196', '4dbdf7da-7ef1-464c-854f-6d93408a5343', '3', 'public.outbox'::regclass, 'stored', 'test', 'the event''s own topic has an invalid name', '2020-01-01 16:56:10.839865+00', '{"id":3,"event_id":"4dbdf7da-7ef1-464c-854f-6d93408a5343","payload":"{}","topic":"no topic!","key":"discarded","created_at":"2027-01-05T16:56:07.578342+00:00","headers":{},"attempts":1,"next_attempt_at":"2027-01-05T16:56:09.520738+00:00","sent_at":null,"failed_at":"2020-01-01T00:00:00+00:00","last_error":"the event''s own topic has an invalid name","done_at":null}', '"public"."outbox"'),
	('\x0e41046c6b7b1d62062157ee8f8577a90f20794d3c0bee540604d314f453e8a1', '8f5ea6c9-620d-4f7e-bc98-20df41e5a096', '4', 'public.outbox'::regclass, 'stored', 'test', 'the event''s own topic has an invalid name', '2020-01-01 16:56:12.105825+00', NULL, '"public"."outbox"');
SELECT pg_catalog.setval('public.outbox_id_seq', 7, true);
ALTER TABLE ONLY public.outbox
    ADD CONSTRAINT outbox_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.relayfleet_crashes
    ADD CONSTRAINT relayfleet_crashes_pkey PRIMARY KEY (outbox, shard, retries);
ALTER TABLE ONLY public.relayfleet_destination
    ADD CONSTRAINT relayfleet_destination_pkey PRIMARY KEY (outbox_schema, outbox_table);
ALTER TABLE ONLY public.relayfleet_replay
    ADD CONSTRAINT relayfleet_replay_pkey PRIMARY KEY (replay, outbox, event, id);
CREATE INDEX outbox_delayed ON public.outbox USING btree (COALESCE(hashtextextended(key, (0)::bigint), id), id) WHERE ((next_attempt_at IS NOT NULL) AND (failed_at IS NULL) AND (sent_at IS NULL));
CREATE INDEX outbox_delayed1 ON public.outbox USING btree (COALESCE(hashtextextended(key, (0)::bigint), id), id) WHERE ((next_attempt_at IS NOT NULL) AND (failed_at IS NULL) AND (done_at IS NULL));
CREATE INDEX outbox_due ON public.outbox USING btree (((COALESCE(hashtextextended(key, (0)::bigint), id) & (31)::bigint)), next_attempt_at) WHERE ((next_attempt_at IS NOT NULL) AND (failed_at IS NULL) AND (sent_at IS NULL));
CREATE INDEX outbox_due1 ON public.outbox USING btree (((COALESCE(hashtextextended(key, (0)::bigint), id) & (31)::bigint)), next_attempt_at) WHERE ((next_attempt_at IS NOT NULL) AND (failed_at IS NULL) AND (done_at IS NULL));
CREATE INDEX outbox_failed ON public.outbox USING btree (failed_at, id) WHERE ((failed_at IS NOT NULL) AND (sent_at IS NULL));
CREATE INDEX outbox_failed1 ON public.outbox USING btree (failed_at, id) WHERE ((failed_at IS NOT NULL) AND (done_at IS NULL));
CREATE INDEX outbox_halted ON public.outbox USING btree (COALESCE(hashtextextended(key, (0)::bigint), id), id) WHERE ((failed_at IS NOT NULL) AND (sent_at IS NULL));
CREATE INDEX outbox_halted1 ON public.outbox USING btree (COALESCE(hashtextextended(key, (0)::bigint), id), id) WHERE ((failed_at IS NOT NULL) AND (done_at IS NULL));
CREATE INDEX outbox_shards ON public.outbox USING btree (((COALESCE(hashtextextended(key, (0)::bigint), id) & (31)::bigint)), id) WHERE ((next_attempt_at IS NULL) AND (failed_at IS NULL) AND (sent_at IS NULL));
CREATE INDEX outbox_shards1 ON public.outbox USING btree (((COALESCE(hashtextextended(key, (0)::bigint), id) & (31)::bigint)), id) WHERE ((next_attempt_at IS NULL) AND (failed_at IS NULL) AND (done_at IS NULL));
CREATE TRIGGER relayfleet_wake AFTER INSERT ON public.outbox FOR EACH STATEMENT WHEN (
        CASE
            WHEN (current_setting('max_prepared_transactions'::text) <> '0'::text) THEN false
            WHEN pg_try_advisory_xact_lock_shared(1919249505, (('public.outbox'::regclass)::oid)::integer) THEN false
            WHEN ((current_setting('lock_timeout'::text) = '0'::text) AND (current_setting('synchronous_standby_names'::text) = ''::text)) THEN (pg_notify(concat('relayfleet_', ('public.outbox'::regclass)::oid), ''::text) IS NULL)
            ELSE false
        END) EXECUTE FUNCTION suppress_redundant_updates_trigger();
GRANT USAGE ON SCHEMA public TO relay_role;
GRANT SELECT,DELETE ON TABLE public.outbox TO relay_role;
GRANT UPDATE(attempts) ON TABLE public.outbox TO relay_role;
GRANT UPDATE(next_attempt_at) ON TABLE public.outbox TO relay_role;
GRANT UPDATE(sent_at) ON TABLE public.outbox TO relay_role;
GRANT UPDATE(failed_at) ON TABLE public.outbox TO relay_role;
GRANT UPDATE(last_error) ON TABLE public.outbox TO relay_role;
GRANT UPDATE(done_at) ON TABLE public.outbox TO relay_role;
GRANT SELECT ON SEQUENCE public.outbox_id_seq TO relay_role;
GRANT SELECT,INSERT,UPDATE ON TABLE public.relayfleet_crashes TO relay_role;
GRANT SELECT ON TABLE public.relayfleet_destination TO PUBLIC;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.relayfleet_destination TO relay_role;
GRANT SELECT,INSERT ON TABLE public.relayfleet_replay TO relay_role;
