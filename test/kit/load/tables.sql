-- The business rows. An event is committed exactly when its order is here.
CREATE TABLE /*schema*/public.orders (
    id        bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,  -- rises per key in the order of the commits
    event_id  uuid        NOT NULL,
    key       text        NOT NULL,
    placed_at timestamptz NOT NULL DEFAULT statement_timestamp()
);

-- The first delivery of every event that the consumer has seen.
CREATE TABLE /*schema*/public.receipts (
    event_id     uuid        PRIMARY KEY,
    topic        uuid        NOT NULL,                               -- the topic's ID, which changes when it is recreated
    partition    integer     NOT NULL,
    "offset"     bigint      NOT NULL,
    published_at timestamptz NOT NULL,                               -- the record's own time: when a relay sent it
    received_at  timestamptz NOT NULL DEFAULT statement_timestamp()
);

-- Every further delivery of an event that has a receipt.
CREATE TABLE /*schema*/public.repeats (
    event_id     uuid        NOT NULL,
    partition    integer     NOT NULL,
    "offset"     bigint      NOT NULL,
    published_at timestamptz NOT NULL,
    received_at  timestamptz NOT NULL DEFAULT statement_timestamp()
);

-- Records with a damaged payload, or with different event IDs in header and payload.
CREATE TABLE /*schema*/public.corrupt (
    header    text    NOT NULL,
    payload   text    NOT NULL,
    partition integer NOT NULL,
    "offset"  bigint  NOT NULL
);

-- The consumer's offsets. They commit with the receipts, so that a restart misses and repeats
-- nothing.
CREATE TABLE /*schema*/public.consumed (
    topic       uuid    NOT NULL,
    partition   integer NOT NULL,
    next_offset bigint  NOT NULL,
    deliveries  bigint  NOT NULL,
    PRIMARY KEY (topic, partition)
);

-- The client of each claim, and the forbidden writes of relays; see watch.sql and watch_shards.sql.
CREATE TABLE /*schema*/public.claims (
    claim_token uuid PRIMARY KEY,
    client      text NOT NULL
);
CREATE TABLE /*schema*/public.stale_writes (
    at     timestamptz NOT NULL DEFAULT clock_timestamp(),
    client text        NOT NULL,
    was    jsonb       NOT NULL,
    became jsonb       NOT NULL
);
