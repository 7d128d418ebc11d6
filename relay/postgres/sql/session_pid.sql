-- Identifies the server session, to detect a pooler in transaction mode.
/* relayfleet:session_pid */
SELECT pg_backend_pid() AS pid;
