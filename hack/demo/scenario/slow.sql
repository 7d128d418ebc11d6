-- One relay publishes tens of thousands of events a second, so no burst that fits into a demo would need a second one.
-- A pause in every claim and settle limits a relay to about 400 a second, the same on any machine.
CREATE FUNCTION relayfleet_demo.pause() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_sleep(0.045) FROM changed LIMIT 1;
    RETURN NULL;
END $$;

CREATE TRIGGER pause AFTER UPDATE ON relayfleet_demo.outbox REFERENCING NEW TABLE AS changed
    FOR EACH STATEMENT EXECUTE FUNCTION relayfleet_demo.pause();
