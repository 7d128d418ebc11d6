-- Runs in front of every claim and renewal, in their transaction: $1 is the key of claims, $2 that of sessions, $3 the number
-- of the relay's session. First the claim shows itself; then it fails if the session's lock could be had, because then nobody
-- keeps the table. A CASE looks at one after the other. The text ends up in the error, which is how the transaction is undone.
SELECT (CASE WHEN NOT pg_catalog.pg_try_advisory_xact_lock_shared($1::pg_catalog.int4, $3::pg_catalog.int4)
             THEN 'somebody else uses the locks of relayfleet'
             WHEN pg_catalog.pg_try_advisory_xact_lock_shared($2::pg_catalog.int4, $3::pg_catalog.int4)
             THEN 'the session that kept the table for this relay has ended'
             ELSE '0' END)::pg_catalog.int4;
