-- The table of Debezium's outbox event router, plus the claim columns. The application must keep
-- its rows: a relay never sees a row that is deleted in the inserting transaction.
CREATE TABLE {{.Table}} (
    id              uuid        PRIMARY KEY,
    aggregatetype   varchar(255) NOT NULL,                    -- topic: outbox.event.<aggregatetype>
    aggregateid     varchar(255) NOT NULL,                    -- key
    type            varchar(255) NOT NULL,
    payload         {{.Payload}},
    seq             bigint      {{.Identity}}, -- an order to claim in; a random uuid has none
    status          text        NOT NULL DEFAULT 'READY',
    generation      bigint      NOT NULL DEFAULT 0,
    claim_token     uuid,
    attempts        integer     NOT NULL DEFAULT 0,
    lease_until     timestamptz,
    next_attempt_at timestamptz NOT NULL DEFAULT statement_timestamp(),
    failed_at       timestamptz,
    last_error      text,
    CHECK ((status = 'INPROGRESS') = (lease_until IS NOT NULL)),
    CHECK ((status = 'FAILED') = (failed_at IS NOT NULL))
);
