-- With row security: lists the commands that the policies may restrict for the role, and whether a
-- restrictive policy does.
/* relayfleet:check_policies */
WITH policy AS (
    SELECT p.polcmd::text AS code, p.polpermissive AS permissive,
           COALESCE(pg_get_expr(CASE p.polcmd WHEN 'a' THEN p.polwithcheck ELSE p.polqual END, p.polrelid), '') = 'true'
               AND COALESCE(pg_get_expr(p.polwithcheck, p.polrelid), 'true') = 'true' AS allows_all
    FROM pg_policy AS p
    WHERE p.polrelid = @table_oid::oid
      AND EXISTS (SELECT FROM unnest(p.polroles) AS r WHERE CASE WHEN r = 0 THEN true ELSE pg_has_role(r, 'USAGE') END)
)
SELECT c.name AS command, r.by_restrictive
FROM (VALUES ('r', 'SELECT'), ('a', 'INSERT'), ('w', 'UPDATE'), ('d', 'DELETE')) AS c (code, name)
CROSS JOIN LATERAL (
    SELECT EXISTS (SELECT FROM policy AS p WHERE p.code IN (c.code, '*') AND NOT p.permissive AND NOT p.allows_all) AS by_restrictive) AS r
WHERE r.by_restrictive OR NOT EXISTS (SELECT FROM policy AS p WHERE p.code IN (c.code, '*') AND p.permissive AND p.allows_all);
