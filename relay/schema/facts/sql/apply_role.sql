-- Sent only by schema apply: tests whether the role that is to get the grants exists.
/* relayfleet:apply_role */
SELECT @role::name = 'public' OR EXISTS (SELECT FROM pg_roles WHERE rolname = @role::name) AS found;
