-- Tests whether a sequence has reached a number. If the role may not read the sequence, it looks
-- for such an id instead.
/* relayfleet:check_sequence_used */
SELECT (
    SELECT o.{{.Column}} FROM {{.Relation}} AS o WHERE o.{{.Column}} {{.Comparison}} {{.Limit}} ORDER BY 1 LIMIT 1
) IS NOT NULL AS found;
