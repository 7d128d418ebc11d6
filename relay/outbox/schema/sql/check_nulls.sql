-- Searches a sample for NULL in a column that should be NOT NULL.
/* relayfleet:check_nulls */
SELECT EXISTS (
    SELECT FROM (SELECT {{.Column}} FROM {{.Table}} LIMIT 10000) AS sample
    WHERE {{.Column}} IS NULL
) AS found;
