-- Before a sequence is added: the table's owner, and the other roles that may insert, quoted. They
-- will draw from it.
/* relayfleet:check_writers */
SELECT t.relowner::regrole::text AS owner,
       ARRAY(SELECT DISTINCT CASE WHEN g.grantee = 0 THEN 'PUBLIC' ELSE g.grantee::regrole::text END
             FROM pg_class AS c
             JOIN pg_attribute AS a ON a.attrelid = c.oid AND a.attnum > 0
             CROSS JOIN aclexplode(COALESCE(c.relacl, acldefault('r', c.relowner)) || a.attacl) AS g
             WHERE c.oid IN (WITH RECURSIVE tree AS (
                                 SELECT t.oid UNION SELECT i.inhrelid FROM pg_inherits AS i JOIN tree ON i.inhparent = tree.oid)
                             SELECT oid FROM tree)
               AND g.privilege_type = 'INSERT' AND g.grantee <> t.relowner
             ORDER BY 1) AS others
FROM pg_class AS t
WHERE t.oid = @table_oid::oid;
