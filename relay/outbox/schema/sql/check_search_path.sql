-- Lists the grants of CREATE on schemas in the role's search path. It omits superusers and the owners of the schema and of
-- the table, with their members: a REVOKE would not restrict them. An empty role stands for PUBLIC.
-- It also lists schemas on the path whose owner is unrelated to the table, the database and the role.
/* relayfleet:check_search_path */
SELECT n.nspname::text AS schema,
       COALESCE(r.rolname::text, '') AS role,
       bool_or(acl.is_grantable) AS grantable,
       false AS owns
FROM pg_namespace AS n
CROSS JOIN aclexplode(n.nspacl) AS acl
LEFT JOIN pg_roles AS r ON r.oid = acl.grantee
JOIN pg_class AS t ON t.oid = @table_oid::oid
WHERE n.nspname = ANY (current_schemas(false))
  AND acl.privilege_type = 'CREATE'
  AND (r.oid IS NULL OR NOT (pg_has_role(r.oid, n.nspowner, 'MEMBER') OR pg_has_role(r.oid, t.relowner, 'MEMBER')))
GROUP BY 1, 2
UNION ALL
SELECT n.nspname::text, pg_get_userbyid(n.nspowner)::text, false, true
FROM pg_namespace AS n
JOIN pg_class AS t ON t.oid = @table_oid::oid
WHERE n.nspname = ANY (current_schemas(false))
  AND NOT (pg_has_role(n.nspowner, t.relowner, 'MEMBER') OR pg_has_role(n.nspowner, current_user, 'MEMBER')
           OR pg_has_role(n.nspowner, 'pg_database_owner'::name, 'MEMBER'))
ORDER BY 1, 2
LIMIT 20;
