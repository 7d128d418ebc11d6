-- Sent only if a table or a sequence is missing: lists the roles of web requests that a default
-- privilege may give access to it. The privileges of every creator count, because the role that
-- runs a printed fix is unknown.
/* relayfleet:check_web_roles */
SELECT DISTINCT r.rolname::text
FROM pg_default_acl AS d
CROSS JOIN aclexplode(d.defaclacl) AS a
JOIN pg_roles AS r ON r.oid = a.grantee
LEFT JOIN pg_namespace AS n ON n.oid = d.defaclnamespace
WHERE d.defaclobjtype IN ('r', 'S') AND (d.defaclnamespace = 0 OR n.nspname = @schema::name)
  AND r.rolname = ANY (@web_roles::text[]) AND r.rolname NOT IN (current_user, @relay_role::name)
ORDER BY 1;
