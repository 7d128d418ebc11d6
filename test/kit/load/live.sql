-- Samples a running load in one snapshot. All orders up to the id $1 are known to be received.
SELECT count(*) AS committed_since,
       -- An event in transit is briefly neither unsent nor received, so it counts as lost only
       -- after 5 s.
       count(*) FILTER (WHERE r.event_id IS NULL AND x.status = 'SENT'
                          AND x.sent_at < statement_timestamp() - interval '5 seconds') AS lost,
       -- A deleted row leaves no time, so the caller measures the 5 s.
       array_agg(o.id) FILTER (WHERE r.event_id IS NULL AND x.event_id IS NULL) AS missing,
       (SELECT count(*) FROM /*with status*/public.outbox AS x WHERE status IN ('READY', 'INPROGRESS')) AS unsent,
       (SELECT GREATEST(statement_timestamp() - min(created_at), interval '0')
        FROM /*with status*/public.outbox AS x WHERE status IN ('READY', 'INPROGRESS')) AS lag,
       (SELECT count(*) FROM /*with status*/public.outbox AS x WHERE status = 'FAILED') AS failed,
       (SELECT COALESCE(sum(deliveries), 0)::bigint FROM /*schema*/public.consumed) AS deliveries,
       (SELECT count(*) FROM /*schema*/public.repeats) AS duplicates,
       -- After a minute, no open transaction can still add a lower id. The CASE is needed because
       -- LEAST ignores NULL.
       CASE WHEN min(o.placed_at) < statement_timestamp() - interval '1 minute' THEN
           LEAST(min(o.id) FILTER (WHERE r.event_id IS NULL) - 1,
                 max(o.id) FILTER (WHERE o.placed_at < statement_timestamp() - interval '1 minute'))
       END AS known_to
FROM /*schema*/public.orders AS o
LEFT JOIN /*schema*/public.receipts AS r USING (event_id)
LEFT JOIN /*with status*/public.outbox AS x USING (event_id)
WHERE o.id > $1;
