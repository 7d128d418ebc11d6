-- Crashes of relays by shard, shared by all outboxes of the schema. It finds an event that crashes relays.
CREATE TABLE IF NOT EXISTS {{.Crashes}} (
    outbox          regclass    NOT NULL,
    shard           integer     NOT NULL,
    retries         boolean     NOT NULL,
    crashes         integer     NOT NULL,
    sending         boolean     NOT NULL,
    isolated_row    text        NOT NULL,
    recorded_at     timestamptz NOT NULL,
    PRIMARY KEY (outbox, shard, retries)
);
