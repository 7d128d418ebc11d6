-- Searches a sample for NULL in a column that should be NOT NULL.
/* relayfleet:check_nulls */
SELECT EXISTS (
    SELECT FROM (SELECT {{.Column}} IS NULL AND {{.Condition}} AS is_null FROM {{.Table}} LIMIT 10000) AS sample
    WHERE sample.is_null
) AS found;
