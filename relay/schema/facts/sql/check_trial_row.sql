-- Sent only by schema check, if the table has row triggers on UPDATE: writes one waiting row as a
-- relay would, in a transaction that is rolled back. A second write finds the row by the setting.
-- The cast fails if the write has no effect.
/* relayfleet:check_trial_row */
WITH chosen AS MATERIALIZED (
    SELECT tableoid AS relayfleet_table, ctid AS relayfleet_row FROM {{.Table}} WHERE {{.Condition}} LIMIT 1 FOR NO KEY UPDATE SKIP LOCKED
), written AS (
    UPDATE {{.Table}} AS o SET {{.Assignments}}
    FROM chosen
    WHERE o.ctid = chosen.relayfleet_row AND o.tableoid = chosen.relayfleet_table
    RETURNING {{.State}} AS has_effect, set_config('relayfleet.trial_row', o.ctid::text, true)
)
SELECT (CASE WHEN EXISTS (SELECT FROM written WHERE has_effect) OR NOT EXISTS (SELECT FROM chosen) THEN '0'
             ELSE 'relayfleet rolls back on purpose: a trigger skips or undoes the write' END)::int4;
