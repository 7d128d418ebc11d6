-- Lists the enforced CHECK constraints and their columns. conenforced is read through JSON because
-- it exists only from PostgreSQL 18 on.
/* relayfleet:check_constraints */
SELECT c.conname::text AS name,
       pg_get_expr(c.conbin, c.conrelid) AS expression,
       c.convalidated AS validated,
       ARRAY(SELECT a.attname::text FROM pg_attribute AS a
             WHERE a.attrelid = c.conrelid AND a.attnum = ANY (c.conkey)) AS columns,
       -- An inherited constraint can be dropped only where it was defined.
       (WITH RECURSIVE ancestor AS (SELECT c.conrelid AS oid UNION SELECT i.inhparent FROM pg_inherits AS i JOIN ancestor ON i.inhrelid = ancestor.oid)
        SELECT min((pg_identify_object('pg_class'::regclass::oid, p.conrelid, 0)).identity)
        FROM ancestor JOIN pg_constraint AS p ON p.conrelid = ancestor.oid
        WHERE p.conname = c.conname AND p.coninhcount = 0) AS defined_on
FROM pg_constraint AS c
WHERE c.conrelid = @table_oid::oid AND c.contype = 'c'
  AND COALESCE((to_jsonb(c) ->> 'conenforced')::boolean, true)
ORDER BY c.conname
LIMIT 100;
