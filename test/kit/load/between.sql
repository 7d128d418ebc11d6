-- Counts lost events and stale writes per time span. $1 holds the ascending start times. The first
-- span also covers everything before it.
WITH span AS (
    SELECT number, CASE number WHEN 1 THEN '-infinity' ELSE began END AS began,
           lead(began, 1, 'infinity') OVER (ORDER BY number) AS ended
    FROM unnest($1::timestamptz[]) WITH ORDINALITY AS s (began, number)
), lost AS MATERIALIZED (
    SELECT o.placed_at
    FROM /*schema*/public.orders AS o
    WHERE NOT EXISTS (SELECT 1 FROM /*schema*/public.receipts AS r WHERE r.event_id = o.event_id)
      AND NOT EXISTS (SELECT 1 FROM /*with status*/public.outbox AS x
                      WHERE x.event_id = o.event_id AND x.status IN ('READY', 'INPROGRESS', 'FAILED'))
)
SELECT (SELECT count(*) FROM lost AS l WHERE l.placed_at >= s.began AND l.placed_at < s.ended),
       (SELECT count(*) FROM /*schema*/public.stale_writes AS w WHERE w.at >= s.began AND w.at < s.ended)
FROM span AS s ORDER BY s.number;
