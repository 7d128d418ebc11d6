-- Before relays first serve a table by shard: lists some values of an unmapped column in the rows
-- that they would publish.
/* relayfleet:check_column_values */
SELECT DISTINCT lower(left(sample.value, 40)) AS value
FROM (SELECT {{.Column}}::text AS value FROM {{.Table}} WHERE {{.Condition}} LIMIT 10000) AS sample
LIMIT {{.Limit}};
