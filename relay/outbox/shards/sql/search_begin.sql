-- Lets search.sql use a bitmap, which fetches each page once. A scan in the order of the index would fetch one for each dead row.
/* relayfleet:search_begin */
SELECT set_config('enable_bitmapscan', 'on', true), set_config('enable_indexscan', 'off', true);
