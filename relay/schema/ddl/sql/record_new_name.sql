-- With claims by shard: follows a rename of the outbox, so that its adoption is found by name after
-- a restore.
/* relayfleet:record_new_name */
UPDATE {{.CrashTable}} SET outbox_name = {{.TableName}} WHERE outbox = {{.TableName}}::regclass AND shard = -1;
