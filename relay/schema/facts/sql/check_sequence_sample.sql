-- Replaces sequence_behind while the table lacks columns or indexes or has never been served, and
-- reads only a sample.
/* relayfleet:check_sequence_sample */
SELECT (max(number) > {{.Position}}) IS TRUE AS found
FROM (SELECT {{.Sequence}} AS number FROM {{.Table}} WHERE {{.Waiting}} LIMIT 10000) AS sample;
