-- Crashes of relays by shard, shared by several outboxes. It finds an event that crashes relays.
-- Shard -1 records that relays may publish the rows that an outbox holds.
CREATE TABLE IF NOT EXISTS {{.Table}} (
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
