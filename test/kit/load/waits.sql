-- The longest wait of the events that were sent in each time span; $1 is as in between.sql. The
-- creation time is that in the version 7 UUID, because faults step the database's clock.
WITH longest AS (
    SELECT GREATEST(1, width_bucket(published_at, $1::timestamptz[])) AS number,
           max(published_at - to_timestamp(('x' || left(replace(event_id::text, '-', ''), 12))::bit(48)::bigint / 1000.0)) AS wait
    FROM /*schema*/public.receipts
    WHERE substr(event_id::text, 15, 1) = '7'
    GROUP BY 1
)
SELECT GREATEST(l.wait, '0')
FROM generate_series(1, cardinality($1)) AS s (number) LEFT JOIN longest AS l USING (number)
ORDER BY s.number;
