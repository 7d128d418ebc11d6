-- Sent only by schema apply: counts the FAILED rows and the keys that they block.
/* relayfleet:apply_failed */
SELECT count(*) AS failed, count(DISTINCT {{.Column}}) AS keys FROM {{.Table}} WHERE {{.Condition}};
