-- This minimal table has no attempt counter, FAILED status or claim token. Attempts are
-- unlimited, and a permanent error is retried at the longest backoff. A poison event crashes one
-- relay per lease (published alone from generation 3 on). After a lost commit, only the server's
-- start time tells an old claim from a new one. Adding the columns of the Relayfleet table removes
-- these limits.
CREATE TABLE {{.Table}} (
    id              bigint      {{.Identity}} PRIMARY KEY,
    event_id        text        NOT NULL UNIQUE,
    status          text        NOT NULL DEFAULT 'READY' CHECK (status IN ('READY', 'INPROGRESS', 'SENT')),
    generation      bigint      NOT NULL DEFAULT 0,
    lease_until     timestamptz,
    next_attempt_at timestamptz NOT NULL DEFAULT statement_timestamp(),
    aggregate_key   text,
    payload         {{.Payload}},
    CHECK ((status = 'INPROGRESS') = (lease_until IS NOT NULL))
);
