-- Estimates the eligible and blocked rows from about 1,000 pages of the table. It needs no
-- statistics, which are out of date when a backlog grows. REPEATABLE picks the same pages each
-- time, so they stay cached and the result is steady. The column pages counts the sampled pages
-- whose first row belongs to the backlog.
/* relayfleet:backlog_estimate */
WITH sample AS MATERIALIZED (
    SELECT LEAST(100, 100.0 * 1000 * current_setting('block_size')::int4 / GREATEST(sum(pg_relation_size(t.relid)), 1))::float4 AS percent
    FROM (SELECT {{.TableName}}::regclass AS relid
          UNION SELECT p.relid FROM pg_partition_tree({{.TableName}}::regclass) AS p
          {{- if .PartitionKey}}
          UNION SELECT i.inhrelid FROM pg_inherits AS i WHERE i.inhparent = {{.TableName}}::regclass
          {{- end}}) AS t
)
SELECT count(*) AS found, count(*) FILTER (WHERE o.ctid::text LIKE '%,1)') AS pages,
       (count(*) * 100 / (SELECT percent FROM sample))::int8 AS estimate
FROM {{.Table}} AS o TABLESAMPLE SYSTEM ((SELECT percent FROM sample)) REPEATABLE (0)
WHERE {{template "isEligibleOrBlocked" .}};
