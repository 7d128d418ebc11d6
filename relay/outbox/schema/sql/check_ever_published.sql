-- With claims by shard: tests whether a relay has ever sent a batch. The first batch of each shard leaves a record.
/* relayfleet:check_ever_published */
SELECT EXISTS (SELECT FROM {{.CrashTable}} WHERE outbox = @table_oid::oid::regclass) AS found;
