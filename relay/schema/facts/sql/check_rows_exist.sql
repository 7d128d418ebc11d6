-- Searches for a queued row, for a row that an unmapped column shows as published, or for one that
-- a fix would not suit.
/* relayfleet:check_rows_exist */
SELECT EXISTS (SELECT FROM {{.Table}} WHERE {{.Condition}}) AS found;
