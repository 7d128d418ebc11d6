-- Keeps the ownership session from timing out, and shows whether it is still the same session.
/* relayfleet:ownership_heartbeat */
SELECT pg_backend_pid() AS pid;
