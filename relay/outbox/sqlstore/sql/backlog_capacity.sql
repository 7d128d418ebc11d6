-- The size of the table with indexes and partitions, and how many more connections server, database
-- and role allow.
/* relayfleet:backlog_capacity */
SELECT pg_total_relation_size({{.TableName}}::regclass)
           + (SELECT COALESCE(sum(pg_total_relation_size(t.relid)), 0)::int8
              {{- if .InReadPartitions}}
              FROM unnest({{.ReadPartitions}}::oid[]) AS t (relid)
              {{- else}}
              FROM pg_partition_tree({{.TableName}}::regclass) AS t
              {{- end}}
              WHERE t.relid <> {{.TableName}}::regclass) AS table_bytes,
       LEAST(current_setting('max_connections')::int8
                 - current_setting('superuser_reserved_connections')::int8
                 - COALESCE(current_setting('reserved_connections', true), '0')::int8
                 - s.server,
             NULLIF(d.datconnlimit, -1) - s.database,
             NULLIF(r.rolconnlimit, -1) - s.role) AS spare_connections
FROM pg_database AS d
JOIN pg_roles AS r ON r.rolname = SESSION_USER
CROSS JOIN LATERAL (
    SELECT count(*) AS server,
           count(*) FILTER (WHERE a.datid = d.oid) AS database,
           count(*) FILTER (WHERE a.usesysid = r.oid) AS role
    FROM pg_stat_activity AS a
    WHERE a.usesysid IS NOT NULL
) AS s
WHERE d.datname = current_database();
