-- Makes search.sql use a bitmap scan, which fetches each page of the table once. A plain index scan
-- would fetch a page for each dead row.
-- With these costs at zero, the planner chooses the index of queued rows. With the statistics of an
-- empty outbox it would otherwise choose the primary key, which also has the published, delayed and
-- FAILED rows.
/* relayfleet:search_begin */
SELECT set_config('enable_bitmapscan', 'on', true), set_config('enable_indexscan', 'off', true),
       set_config('random_page_cost', '0', true), set_config('cpu_operator_cost', '0', true), set_config('cpu_index_tuple_cost', '0', true);
