-- The audit table of replays and discards, shared by several outboxes. The statement that changes a
-- row also writes its entry, so a restarted replay skips that row.
CREATE TABLE IF NOT EXISTS {{.Table}} (
    replay          bytea       NOT NULL,                     -- which replay: status.request of the OutboxReplay
    event           text        NOT NULL,                     -- the event's identity
    id              text        NOT NULL,                     -- the primary key of its row: an event may have several
    outbox          oid         NOT NULL,                     -- not regclass, with which a dump without the outbox would not restore
    reason          text        NOT NULL,
    requested_by    text        NOT NULL,                     -- free text, not verified
    previous_error  text,
    replayed_at     timestamptz NOT NULL DEFAULT statement_timestamp(),
    discarded_row   json,                                     -- the whole row that a discard has deleted; NULL for a replay
    outbox_name     text,                                     -- a restore of a dump gives the outbox another oid
    PRIMARY KEY (replay, outbox, event, id)
);
