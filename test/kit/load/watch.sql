-- Records stale writes by comparing old and new rows, independently of the relays' guard. The
-- table's owner is exempt.
--
-- A claim of a READY or expired row and a replay of a FAILED row raise the generation by one. Every
-- other write keeps the generation and must come from the claiming client within its lease. The
-- exception is abandoning a poison event, which happens after the lease.
--
-- These joins are quadratic as nested loops. Relay sessions disable hash joins, and a session keeps
-- the plan of its first call, which may have had no rows.
CREATE FUNCTION /*schema*/public.watch() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET enable_hashjoin = on SET enable_nestloop = off AS $$
DECLARE
    this_client text := current_setting('application_name');
BEGIN
    IF session_user = current_user THEN
        RETURN NULL;
    END IF;
    INSERT INTO /*schema*/public.claims (claim_token, client)
    SELECT DISTINCT n.claim_token, this_client
    FROM new_rows AS n JOIN old_rows AS o USING (id)
    WHERE n.generation > o.generation AND n.claim_token IS NOT NULL
    ON CONFLICT DO NOTHING;

    INSERT INTO /*schema*/public.stale_writes (client, was, became)
    SELECT this_client, to_jsonb(o) - 'payload', to_jsonb(n) - 'payload'
    FROM new_rows AS n JOIN old_rows AS o USING (id)
    WHERE NOT CASE
        WHEN n.generation <> o.generation THEN
            n.generation = o.generation + 1
            AND CASE o.status
                WHEN 'READY' THEN n.status = 'INPROGRESS'
                WHEN 'INPROGRESS' THEN n.status = 'INPROGRESS' AND o.lease_until <= clock_timestamp()
                WHEN 'FAILED' THEN n.status = 'READY'
                ELSE false
            END
        WHEN o.status = 'INPROGRESS' AND o.lease_until > statement_timestamp() THEN
            (SELECT c.client FROM /*schema*/public.claims AS c WHERE c.claim_token = o.claim_token) IS NOT DISTINCT FROM this_client
        WHEN o.status = 'INPROGRESS' THEN
            n.status = 'FAILED' AND n.last_error LIKE 'abandoned:%'
        ELSE false
    END;
    RETURN NULL;
END $$;
CREATE TRIGGER watch AFTER UPDATE ON /*outbox*/public.outbox
    REFERENCING OLD TABLE AS old_rows NEW TABLE AS new_rows
    FOR EACH STATEMENT EXECUTE FUNCTION /*schema*/public.watch();
