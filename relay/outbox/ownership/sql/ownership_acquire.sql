-- Takes the ownership locks until the session ends. acquired is false only if two relays drew the same session id.
/* relayfleet:ownership_acquire */
SELECT pg_advisory_lock_shared(@fleet_key::int4, @fleet::int4)::text AS fleet,
       pg_advisory_lock_shared(@contract_key::int4, @contract::int4)::text AS contract,
       pg_try_advisory_lock(@session_key::int4, @session_id::int4) AS acquired;
