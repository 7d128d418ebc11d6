-- What relays with delivery ExactlyOnce are sending, one row per outbox and shard. Emptying it can
-- cause duplicates.
CREATE TABLE IF NOT EXISTS {{.Table}} (
    outbox          oid         NOT NULL,  -- a regclass could not be restored without its table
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
) WITH (
    vacuum_truncate = false, toast.vacuum_truncate = false
);
ALTER TABLE {{.Table}} ALTER entry SET STORAGE EXTERNAL, ALTER published SET STORAGE EXTERNAL;
