-- The Queue table. The application inserts topic, key, payload and headers in the transaction of
-- its business change. Relays delete published rows, and write the last five columns only for
-- refused events or to keep rows.
CREATE TABLE {{.Table}} (
    id              bigint      {{.Identity}} PRIMARY KEY,
    event_id        uuid        NOT NULL DEFAULT gen_random_uuid(), -- the event's identity, the same in every attempt
    topic           text,                                     -- NULL: the resource's topic
    key             text,                                     -- NULL: no order, any partition
    payload         {{.Payload | printf "%s," | printf "%-41s"}} -- NULL: tombstone
    headers         jsonb       CHECK (jsonb_typeof(headers) = 'object' OR headers IN ('null', '[]')),
    created_at      timestamptz DEFAULT statement_timestamp(),
    attempts        integer,
    next_attempt_at timestamptz,                              -- infinity: blocked by an earlier event of its key
    failed_at       timestamptz,
    last_error      text,
    sent_at         timestamptz
);
