-- With ordering by key: searches a sample of waiting rows for duplicate sequence numbers.
/* relayfleet:check_duplicate_numbers */
SELECT count(*) > count(DISTINCT number) AS found
FROM (SELECT {{.Sequence}} AS number FROM {{.Table}} WHERE {{.Waiting}} LIMIT 10000) AS sample;
