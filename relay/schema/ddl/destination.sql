-- The fleet and the destination of each protected outbox. Other fleets publish an outbox only to
-- that destination.
CREATE TABLE IF NOT EXISTS {{.Table}} (
    outbox_schema        text        NOT NULL,  -- names, so that the record also holds in a restored copy
    outbox_table         text        NOT NULL,
    fleet_uid            text        NOT NULL,  -- of the OutboxRelay; empty without the operator
    fleet_name           text        NOT NULL,
    cluster_id           text        NOT NULL,
    topic                text        NOT NULL,
    topic_from_column    text        NOT NULL,
    topic_from_template  text        NOT NULL,
    has_published        boolean     NOT NULL,
    recorded_at          timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (outbox_schema, outbox_table)
);
GRANT SELECT ON TABLE {{.Table}} TO PUBLIC;  -- so that relays of every role can obey it
{{- if .OwnSchema}}
GRANT USAGE ON SCHEMA {{.OwnSchema}} TO PUBLIC;
{{- end}}
