-- Records each repeat of an entry. A relay counts a repeat as failed before it begins, and takes
-- that back afterwards.
CREATE TABLE /*schema*/public.repeated_entries (
    at     timestamptz NOT NULL DEFAULT clock_timestamp(),
    client text        NOT NULL DEFAULT current_setting('application_name'),
    shard  bigint      NOT NULL
);
CREATE FUNCTION /*schema*/public.record_repeat() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
    INSERT INTO /*schema*/public.repeated_entries (shard) VALUES (NEW.shard);
    RETURN NULL;
END $$;
CREATE TRIGGER record_repeat AFTER UPDATE ON /*schema*/public.relayfleet_journal
    FOR EACH ROW WHEN (NEW.entry IS NOT NULL AND NEW.failed_repeats > OLD.failed_repeats)
    EXECUTE FUNCTION /*schema*/public.record_repeat();
