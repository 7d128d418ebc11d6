-- Lists the roles that default privileges let read or write the table, its partitions or the
-- relays' own tables, unless row security keeps them out. Grantee 0 is PUBLIC. The owner and the
-- relay's role do not count. The roles of web requests count without a default privilege: tables
-- keep their grants when that is revoked.
/* relayfleet:check_default_grants */
WITH granted AS (
    SELECT c.oid, c.relnamespace, c.relowner, c.relrowsecurity, g.grantee, g.privilege_type
    FROM pg_class AS c
    CROSS JOIN aclexplode(c.relacl) AS g
    WHERE c.oid = ANY (@table_oid::oid || @own_tables::oid[] || ARRAY(SELECT relid::oid FROM pg_partition_tree(@table_oid::oid::regclass)))
      AND g.privilege_type IN ('SELECT', 'INSERT', 'UPDATE', 'DELETE', 'TRUNCATE') AND g.grantee <> c.relowner
)
SELECT COALESCE(r.rolname::text, '') AS role,
       array_agg(DISTINCT g.privilege_type) AS privileges,
       array_agg(DISTINCT (pg_identify_object('pg_class'::regclass::oid, g.oid, 0)).identity) AS tables,
       ARRAY(SELECT DISTINCT w.privilege_type FROM granted AS w WHERE w.oid = @table_oid::oid AND w.grantee = r.oid) AS on_outbox,
       EXISTS (SELECT FROM granted AS w
               WHERE w.oid = @table_oid::oid AND w.privilege_type = 'INSERT' AND w.grantee <> r.oid
                 AND pg_get_userbyid(w.grantee) <> current_user) AS has_other_writers,
       ARRAY(SELECT l.rolname::text FROM pg_roles AS l
             WHERE l.rolcanlogin AND pg_has_role(l.oid, r.oid, 'USAGE') AND NOT pg_has_role(l.oid, min(g.relowner), 'USAGE')) AS logins
FROM granted AS g
LEFT JOIN pg_roles AS r ON r.oid = g.grantee
WHERE (r.rolname = ANY (@web_roles::text[])
       OR EXISTS (SELECT FROM pg_default_acl AS d CROSS JOIN aclexplode(d.defaclacl) AS a
                  WHERE d.defaclobjtype = 'r' AND d.defaclnamespace IN (0, g.relnamespace)
                    AND a.grantee = g.grantee AND a.privilege_type = g.privilege_type AND a.grantee <> d.defaclrole))
  AND (r.oid IS NULL OR r.rolname <> current_user AND NOT pg_has_role(r.oid, g.relowner, 'USAGE')
                        AND has_schema_privilege(r.oid, g.relnamespace, 'USAGE'))
  AND (NOT g.relrowsecurity OR r.rolbypassrls OR EXISTS (
           SELECT FROM pg_policy AS p CROSS JOIN unnest(p.polroles) AS bound
           WHERE p.polrelid = g.oid AND p.polpermissive AND (bound = 0 OR pg_has_role(r.oid, bound, 'USAGE'))))
GROUP BY r.oid, r.rolname
ORDER BY 1
LIMIT 20;
