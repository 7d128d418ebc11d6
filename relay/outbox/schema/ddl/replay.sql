-- What was replayed, for whom and why: one table for all outboxes of the schema. An entry is written in the statement that
-- makes its row wait again, so that the same replay, started again, does no row twice.
CREATE TABLE IF NOT EXISTS {{.Audit}} (
    replay          bytea       NOT NULL,                     -- which replay: status.request of the OutboxReplay
    event           text        NOT NULL,                     -- the event's identity
    id              text        NOT NULL,                     -- the primary key of its row: an event may have several
    outbox          regclass    NOT NULL,
    reason          text        NOT NULL,
    requested_by    text        NOT NULL,                     -- in their own words: nothing checks it
    previous_error  text,
    replayed_at     timestamptz NOT NULL DEFAULT statement_timestamp(),
    PRIMARY KEY (replay, outbox, event, id)
);
