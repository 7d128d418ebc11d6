-- Precedes the statements on the journal. It has few rows, so the planner would read all of it, dead versions included.
/* relayfleet:journal_plans */
SELECT set_config('enable_seqscan', 'off', true) AS enable_seqscan;
