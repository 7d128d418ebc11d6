-- One relay publishes tens of thousands of events a second, so no burst that fits into a demo would
-- need a second one. Pauses limit a relay to about 400 a second, the same on any machine.

-- By shard, each of a relay's four workers deletes the rows that it has published.
CREATE FUNCTION relayfleet_demo.pause_per_row() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_sleep(0.01 * count(*)) FROM deleted;
    RETURN NULL;
END $$;

CREATE TRIGGER pause_per_row AFTER DELETE ON relayfleet_demo.outbox REFERENCING OLD TABLE AS deleted
    FOR EACH STATEMENT EXECUTE FUNCTION relayfleet_demo.pause_per_row();

-- In rows, a relay claims one batch at a time.
CREATE FUNCTION relayfleet_demo.pause() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_sleep(0.045) FROM changed LIMIT 1;
    RETURN NULL;
END $$;

CREATE TRIGGER pause AFTER UPDATE ON relayfleet_demo.outbox REFERENCING NEW TABLE AS changed
    FOR EACH STATEMENT EXECUTE FUNCTION relayfleet_demo.pause();
