-- A dump of a table whose mark was changed under commit 469871bb.
CREATE TABLE public.outbox (
    id bigint NOT NULL,
    event_id uuid DEFAULT gen_random_uuid() NOT NULL,
    payload text NOT NULL,
    key text DEFAULT 'k'::text,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    phase text DEFAULT 'OPEN'::text NOT NULL,
    touched_at timestamp with time zone,
    done_at timestamp with time zone,
    topic text,
    headers jsonb DEFAULT '{}'::jsonb NOT NULL,
    attempts integer,
    next_attempt_at timestamp with time zone,
    failed_at timestamp with time zone,
    last_error text,
    sent_at timestamp with time zone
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
INSERT INTO public.outbox (id, event_id, payload, key, created_at, phase, touched_at, done_at, topic, headers, attempts, next_attempt_at, failed_at, last_error, sent_at) VALUES
	(2, '6d2f9b4d-caa3-49fc-8ffc-0a6c7c64923c', 'waiting', 'k', '2020-01-01 16:54:36.518575+00', 'OPEN', '2020-01-01 16:54:36.518575+00', NULL, NULL, '{}', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.relayfleet_crashes (outbox, shard, retries, crashes, sending, isolated_row, recorded_at, outbox_name) VALUES
	('public.outbox'::regclass, -1, false, 0, false, 'publish', '2020-01-01 16:54:01.413763+00', '"public"."outbox"'),
	('public.outbox'::regclass, 13, false, 0, false, '', '2020-01-01 16:54:35.829408+00', NULL);
INSERT INTO public.relayfleet_destination (outbox_schema, outbox_table, fleet_uid, fleet_name, cluster_id, topic, topic_from_column, topic_from_template, has_published, recorded_at) VALUES
	('public', 'outbox', '', '', 'kfake', 'orders', 'topic', '', true, '2020-01-01 16:54:36.241532+00');
SELECT pg_catalog.setval('public.outbox_id_seq', 2, true);
ALTER TABLE ONLY public.outbox
    ADD CONSTRAINT outbox_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.relayfleet_crashes
    ADD CONSTRAINT relayfleet_crashes_pkey PRIMARY KEY (outbox, shard, retries);
ALTER TABLE ONLY public.relayfleet_destination
    ADD CONSTRAINT relayfleet_destination_pkey PRIMARY KEY (outbox_schema, outbox_table);
ALTER TABLE ONLY public.relayfleet_replay
    ADD CONSTRAINT relayfleet_replay_pkey PRIMARY KEY (replay, outbox, event, id);
CREATE INDEX outbox_delayed ON public.outbox USING btree (COALESCE(hashtextextended(key, (0)::bigint), id), id) WHERE ((next_attempt_at IS NOT NULL) AND (failed_at IS NULL) AND (touched_at IS NULL));
CREATE INDEX outbox_delayed1 ON public.outbox USING btree (COALESCE(hashtextextended(key, (0)::bigint), id), id) WHERE ((next_attempt_at IS NOT NULL) AND (failed_at IS NULL) AND (sent_at IS NULL));
CREATE INDEX outbox_due ON public.outbox USING btree (((COALESCE(hashtextextended(key, (0)::bigint), id) & (31)::bigint)), next_attempt_at) WHERE ((next_attempt_at IS NOT NULL) AND (failed_at IS NULL) AND (touched_at IS NULL));
CREATE INDEX outbox_due1 ON public.outbox USING btree (((COALESCE(hashtextextended(key, (0)::bigint), id) & (31)::bigint)), next_attempt_at) WHERE ((next_attempt_at IS NOT NULL) AND (failed_at IS NULL) AND (sent_at IS NULL));
CREATE INDEX outbox_failed ON public.outbox USING btree (failed_at, id) WHERE ((failed_at IS NOT NULL) AND (touched_at IS NULL));
CREATE INDEX outbox_failed1 ON public.outbox USING btree (failed_at, id) WHERE ((failed_at IS NOT NULL) AND (sent_at IS NULL));
CREATE INDEX outbox_halted ON public.outbox USING btree (COALESCE(hashtextextended(key, (0)::bigint), id), id) WHERE ((failed_at IS NOT NULL) AND (touched_at IS NULL));
CREATE INDEX outbox_halted1 ON public.outbox USING btree (COALESCE(hashtextextended(key, (0)::bigint), id), id) WHERE ((failed_at IS NOT NULL) AND (sent_at IS NULL));
CREATE INDEX outbox_shards ON public.outbox USING btree (((COALESCE(hashtextextended(key, (0)::bigint), id) & (31)::bigint)), id) WHERE ((next_attempt_at IS NULL) AND (failed_at IS NULL) AND (touched_at IS NULL));
CREATE INDEX outbox_shards1 ON public.outbox USING btree (((COALESCE(hashtextextended(key, (0)::bigint), id) & (31)::bigint)), id) WHERE ((next_attempt_at IS NULL) AND (failed_at IS NULL) AND (sent_at IS NULL));
CREATE TRIGGER relayfleet_wake AFTER INSERT ON public.outbox FOR EACH STATEMENT WHEN (
        CASE
            WHEN (current_setting('max_prepared_transactions'::text) <> '0'::text) THEN false
            WHEN pg_try_advisory_xact_lock_shared(1919249505, (('public.outbox'::regclass)::oid)::integer) THEN false
            WHEN ((current_setting('lock_timeout'::text) = '0'::text) AND (current_setting('synchronous_standby_names'::text) = ''::text)) THEN (pg_notify(concat('relayfleet_', ('public.outbox'::regclass)::oid), ''::text) IS NULL)
            ELSE false
        END) EXECUTE FUNCTION suppress_redundant_updates_trigger();
GRANT SELECT ON TABLE public.relayfleet_destination TO PUBLIC;
