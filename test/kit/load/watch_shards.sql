-- Records writes by relays that do not hold the row's shard. A relay's connections share an
-- application_name. The table's owner is exempt, and so are replays and retention, which need no
-- shard.

CREATE FUNCTION /*schema*/public.shard_of(key text, id bigint) RETURNS bigint LANGUAGE sql IMMUTABLE
    RETURN COALESCE(hashtextextended(key, 0), id) & 31;

-- The holders of advisory locks. Their activity is read after the locks.
CREATE FUNCTION /*schema*/public.holders(lock_key integer)
RETURNS TABLE (number bigint, mode text, pid integer, client text, connected timestamptz, idle_since timestamptz) LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_stat_clear_snapshot();
    RETURN QUERY
    SELECT l.objid::bigint, l.mode, l.pid, a.application_name, a.backend_start, CASE a.state WHEN 'idle' THEN a.state_change END
    FROM pg_locks AS l CROSS JOIN LATERAL pg_stat_get_activity(l.pid) AS a
    WHERE l.locktype = 'advisory' AND l.objsubid = 2 AND l.granted AND l.classid = lock_key::oid
      AND l.database = (SELECT d.oid FROM pg_database AS d WHERE d.datname = current_database());
END $$;

-- A relay's session can end between the guard of a transaction and its write. Such a write is
-- allowed.
CREATE FUNCTION /*schema*/public.lost_after_guard(shards bigint[]) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    -- A holder that has been idle since before this transaction had the shard then.
    IF EXISTS (SELECT FROM /*schema*/public.holders(/*shard key*/0) WHERE number = ANY (shards) AND idle_since < now()) THEN
        RETURN false;
    END IF;
    -- No guard has run: it sets synchronous_commit.
    IF (SELECT source FROM pg_settings WHERE name = 'synchronous_commit') <> 'session' THEN
        RETURN false;
    END IF;
    PERFORM pg_sleep(0.1); -- An ending session frees its locks one by one.
    -- The session lock is held by a session that has not ended, or by this transaction if its guard
    -- found the lock free.
    RETURN NOT EXISTS (SELECT FROM /*schema*/public.holders(/*session key*/0)
                       WHERE client = current_setting('application_name') AND connected < now()
                         AND (pid = pg_backend_pid() OR mode = 'ExclusiveLock'));
END $$;

CREATE FUNCTION /*schema*/public.watch() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET enable_hashjoin = on AS $$
DECLARE
    this_client text := current_setting('application_name');
    replayed bigint[] := '{}';
    not_held bigint[];
BEGIN
    IF session_user = current_user OR NOT EXISTS (SELECT FROM old_rows) THEN
        RETURN NULL;
    END IF;
    IF TG_OP = 'UPDATE' THEN
        replayed := ARRAY(SELECT id FROM old_rows WHERE failed_at IS NOT NULL
                          INTERSECT SELECT id FROM new_rows WHERE failed_at IS NULL AND sent_at IS NULL AND attempts = 0);
    END IF;
    not_held := ARRAY(SELECT /*schema*/public.shard_of(key, id) FROM old_rows WHERE sent_at IS NULL AND id <> ALL (replayed)
                      EXCEPT SELECT number FROM /*schema*/public.holders(/*shard key*/0) WHERE client = this_client);
    IF not_held = '{}' OR /*schema*/public.lost_after_guard(not_held) THEN
        RETURN NULL;
    END IF;
    INSERT INTO /*schema*/public.stale_writes (client, was, became)
    SELECT this_client, to_jsonb(o) - 'payload', jsonb_build_object('by', current_query())
    FROM old_rows AS o
    WHERE /*schema*/public.shard_of(key, id) = ANY (not_held) AND sent_at IS NULL AND id <> ALL (replayed);
    RETURN NULL;
END $$;
CREATE TRIGGER watch AFTER UPDATE ON /*outbox*/public.outbox
    REFERENCING OLD TABLE AS old_rows NEW TABLE AS new_rows
    FOR EACH STATEMENT EXECUTE FUNCTION /*schema*/public.watch();
CREATE TRIGGER watch_deletes AFTER DELETE ON /*outbox*/public.outbox
    REFERENCING OLD TABLE AS old_rows
    FOR EACH STATEMENT EXECUTE FUNCTION /*schema*/public.watch();
