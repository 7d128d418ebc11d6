-- With claims by shard: searches the newest rows for the zero time of a mapper, such as the year 1, in place of NULL.
/* relayfleet:check_unset_sent_times */
SELECT EXISTS (SELECT FROM (SELECT * FROM {{.Table}} ORDER BY {{.Column}} DESC LIMIT 100) AS newest WHERE {{.Condition}}) AS found;
