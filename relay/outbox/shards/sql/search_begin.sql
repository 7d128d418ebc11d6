-- Lets search.sql use a bitmap, which fetches each page once. A scan in the order of the index would fetch one for each dead row.
-- With these costs at zero, the planner takes the index of queued rows. By the statistics of an empty outbox it would take the
-- primary key, which also has the published, delayed and FAILED rows.
/* relayfleet:search_begin */
SELECT set_config('enable_bitmapscan', 'on', true), set_config('enable_indexscan', 'off', true),
       set_config('random_page_cost', '0', true), set_config('cpu_operator_cost', '0', true), set_config('cpu_index_tuple_cost', '0', true);
