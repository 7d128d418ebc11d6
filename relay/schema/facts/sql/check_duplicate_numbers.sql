-- With ordering by key: the highest number that several rows of a sample share, or NULL. It is sent
-- for the waiting rows, and then for the unpublished and the recent rows of 1,000 pages.
/* relayfleet:check_duplicate_numbers */
SELECT max(number)::int8 AS number FROM (
    SELECT number FROM (SELECT {{.Sequence}} AS number FROM {{.Table}} WHERE {{.Waiting}} LIMIT 10000) AS sample
    GROUP BY number HAVING count(*) > 1) AS repeated;
