{{if .ByShard -}}
-- Part of the audit of progress: whether row security may hide rows from the role,
-- and which shards have no owner. It does not read pg_locks: the locks that it tries end with the
-- transaction.
{{- else -}}
-- Part of the audit of progress: whether row security may hide rows from the role.
{{- end}}
/* relayfleet:audit_access */
WITH policy AS (
    SELECT p.polpermissive AS permissive, pg_get_expr(p.polqual, p.polrelid) = 'true' AS shows_all
    FROM pg_policy AS p
    WHERE p.polrelid = {{.TableName}}::regclass AND p.polcmd IN ('r', '*') AND p.polqual IS NOT NULL
      AND EXISTS (SELECT FROM unnest(p.polroles) AS r WHERE CASE WHEN r = 0 THEN true ELSE pg_has_role(r, 'USAGE') END)
)
SELECT row_security_active({{.TableName}}::regclass::oid)
           AND (NOT EXISTS (SELECT FROM policy WHERE permissive AND shows_all)
                OR EXISTS (SELECT FROM policy WHERE NOT permissive AND NOT shows_all)) AS rows_hidden,
       {{- if .ByShard}}
       ARRAY(SELECT n::int8 FROM generate_series(0, {{.LastShard}}) AS n
             WHERE pg_try_advisory_xact_lock_shared(@shard_key::int4, n)) AS free_shards;
       {{- else}}
       NULL::int8[] AS free_shards;
       {{- end}}
