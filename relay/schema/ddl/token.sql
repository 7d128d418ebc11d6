-- A claimed row stays PENDING and has a token and a lease. There is no generation, so only the
-- token fences a claim. The text id has no order, so ordering by key needs an additional column.
CREATE TABLE {{.Table}} (
    event_id        text        PRIMARY KEY,
    status          text        NOT NULL DEFAULT 'PENDING' CHECK (status IN ('PENDING', 'SENT', 'FAILED')),
    next_attempt_at timestamptz NOT NULL,
    claim_token     text,
    lease_until     timestamptz,
    attempts        integer     NOT NULL DEFAULT 0,
    last_error      text,
    aggregate_key   text,
    payload         {{.Payload | printf "%-11s"}} NOT NULL,
    created_at      timestamptz NOT NULL DEFAULT now()
);
