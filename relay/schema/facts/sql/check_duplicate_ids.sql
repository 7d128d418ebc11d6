-- Searches a sample for duplicate ids, if no unique index prevents them.
/* relayfleet:check_duplicate_ids */
SELECT EXISTS (
    SELECT FROM (SELECT {{.UniqueKey}} FROM {{.Table}} LIMIT 10000) AS sample
    GROUP BY {{.UniqueKey}} HAVING count(*) > 1
) AS found;
