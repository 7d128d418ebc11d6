-- Lists the grants of CREATE on schemas in the role's search path. It omits superusers and the
-- owners of the schema and of the table, with their members: a REVOKE would not restrict them. An
-- empty role stands for PUBLIC. It also lists schemas on the path whose owner is unrelated to the
-- table, the database and the role. Last, it lists the grants of CREATE on the database if the path
-- names a schema that does not exist, as "$user" often does.
/* relayfleet:check_search_path */
WITH on_path AS (
    SELECT COALESCE(NULLIF(COALESCE(replace(part[1], '""', '"'), lower(part[2])), '$user'), current_user::text) AS schema
    FROM regexp_matches(current_setting('search_path'), '"((?:[^"]|"")*)"|([^[:space:],"]+)', 'g') AS part
)
SELECT n.nspname::text AS schema,
       COALESCE(r.rolname::text, '') AS role,
       bool_or(acl.is_grantable) AS grantable,
       false AS owns,
       '' AS database
FROM pg_namespace AS n
CROSS JOIN aclexplode(n.nspacl) AS acl
LEFT JOIN pg_roles AS r ON r.oid = acl.grantee
JOIN pg_class AS t ON t.oid = @table_oid::oid
WHERE n.nspname = ANY (current_schemas(false))
  AND acl.privilege_type = 'CREATE'
  AND (r.oid IS NULL OR NOT (pg_has_role(r.oid, n.nspowner, 'MEMBER') OR pg_has_role(r.oid, t.relowner, 'MEMBER')))
GROUP BY 1, 2
UNION ALL
SELECT n.nspname::text, pg_get_userbyid(n.nspowner)::text, false, true, ''
FROM pg_namespace AS n
JOIN pg_class AS t ON t.oid = @table_oid::oid
WHERE n.nspname = ANY (current_schemas(false))
  AND NOT (pg_has_role(n.nspowner, t.relowner, 'MEMBER') OR pg_has_role(n.nspowner, current_user, 'MEMBER')
           OR pg_has_role(n.nspowner, 'pg_database_owner'::name, 'MEMBER'))
UNION ALL
SELECT min(p.schema), COALESCE(r.rolname::text, ''), bool_or(acl.is_grantable), false, d.datname::text
FROM pg_database AS d
CROSS JOIN aclexplode(d.datacl) AS acl
LEFT JOIN pg_roles AS r ON r.oid = acl.grantee
JOIN pg_class AS t ON t.oid = @table_oid::oid
JOIN on_path AS p ON p.schema <> '' AND NOT starts_with(p.schema, 'pg_')
WHERE d.datname = current_database()
  AND acl.privilege_type = 'CREATE'
  AND NOT EXISTS (SELECT FROM pg_namespace AS n WHERE n.nspname = p.schema::name)
  AND (r.oid IS NULL OR NOT (pg_has_role(r.oid, d.datdba, 'MEMBER') OR pg_has_role(r.oid, t.relowner, 'MEMBER')
                             OR pg_has_role(r.oid, current_user, 'MEMBER')))
GROUP BY 2, 5
ORDER BY 1, 2
LIMIT 20;
