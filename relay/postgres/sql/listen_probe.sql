-- With wakeUp.mode Notify: tests whether notifications reach the listener. The commit holds NOTIFY's lock, so it waits for no standby.
/* relayfleet:listen_probe */
SELECT pg_notify(@channel, @payload), set_config('synchronous_commit', 'off', true);
