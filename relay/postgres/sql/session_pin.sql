-- Makes a proxy that shares only stateless sessions, such as RDS Proxy, reserve this session.
/* relayfleet:session_pin */
SET relayfleet.session = 'pinned';
