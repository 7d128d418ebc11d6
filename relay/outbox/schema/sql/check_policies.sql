-- With claims by shard and row security: lists the commands that the policies may restrict for the role.
/* relayfleet:check_policies */
WITH policy AS (
    SELECT p.polcmd::text AS code, p.polpermissive AS permissive,
           COALESCE(pg_get_expr(p.polqual, p.polrelid), '') = 'true'
               AND COALESCE(pg_get_expr(p.polwithcheck, p.polrelid), 'true') = 'true' AS allows_all
    FROM pg_policy AS p
    WHERE p.polrelid = @table_oid::oid
      AND EXISTS (SELECT FROM unnest(p.polroles) AS r WHERE CASE WHEN r = 0 THEN true ELSE pg_has_role(r, 'USAGE') END)
)
SELECT c.name
FROM (VALUES ('r', 'SELECT'), ('w', 'UPDATE'), ('d', 'DELETE')) AS c (code, name)
WHERE NOT EXISTS (SELECT FROM policy AS p WHERE p.code IN (c.code, '*') AND p.permissive AND p.allows_all)
   OR EXISTS (SELECT FROM policy AS p WHERE p.code IN (c.code, '*') AND NOT p.permissive AND NOT p.allows_all);
