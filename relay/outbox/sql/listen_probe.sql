-- With wakeUp.mode Notify: tests whether notifications reach the listener.
/* relayfleet:listen_probe */
SELECT pg_notify(@channel, @payload);
