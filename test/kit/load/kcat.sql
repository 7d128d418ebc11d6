-- Compares the records that kcat has read with the consumer's. $1 is the topic's ID; $2 to $4 are
-- the event IDs, partitions and offsets. The table repeats names no topic, so a record that kcat
-- lacks shows in the number of deliveries.
WITH kcat AS MATERIALIZED (
    SELECT * FROM unnest($2::uuid[], $3::bigint[], $4::bigint[]) AS k (event_id, partition, "offset")
), unknown AS (
    SELECT * FROM kcat
    EXCEPT SELECT event_id, partition, "offset" FROM /*schema*/public.receipts WHERE topic = $1
    EXCEPT SELECT event_id, partition, "offset" FROM /*schema*/public.repeats
), consumer AS (
    SELECT COALESCE(sum(deliveries), 0)::bigint AS records FROM /*schema*/public.consumed WHERE topic = $1
)
SELECT count(*) AS records, count(*) - count(DISTINCT event_id) AS duplicates,
       GREATEST((SELECT count(*) FROM unknown), abs(count(*) - (SELECT records FROM consumer))) AS different
FROM kcat;
