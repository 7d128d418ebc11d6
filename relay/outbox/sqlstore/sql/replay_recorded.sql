-- Counts the events that a replay has done.
/* relayfleet:replay_recorded */
SELECT count(*)
FROM {{.AuditTable}} AS r
WHERE r.replay = @replay::bytea AND r.outbox = {{.TableName}}::regclass;
