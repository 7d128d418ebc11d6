-- Numeric statuses. Relays use 0 READY, 1 INPROGRESS, 2 SENT and 3 FAILED, and ignore the
-- consumer's 5 CONSUMING and 4 CONSUMED. For a published or failed row, next_attempt_at holds the
-- time of that outcome.
CREATE TABLE {{.Table}} (
    id              bigint      {{.Identity}} PRIMARY KEY,
    event_id        uuid        NOT NULL,
    send_status     smallint    NOT NULL DEFAULT 0 CHECK (send_status BETWEEN 0 AND 5),
    priority        integer     NOT NULL DEFAULT 0,
    attempts        integer     NOT NULL DEFAULT 0,
    next_attempt_at timestamptz NOT NULL DEFAULT now(),
    last_error      text,
    generation      bigint      NOT NULL DEFAULT 0,
    lease_until     timestamptz,
    claim_token     uuid,
    aggregate_key   text,
    payload         {{.Payload | printf "%-11s"}} NOT NULL,
    created_at      timestamptz NOT NULL DEFAULT now(),
    CHECK (send_status <> 1 OR lease_until IS NOT NULL) -- a consumer that is faster than the relay leaves the lease behind
);
