-- With claims by shard: searches for a queued row, or for a row that an unmapped status column shows as published.
/* relayfleet:check_rows_exist */
SELECT EXISTS (SELECT FROM {{.Table}} WHERE {{.Condition}}) AS found;
