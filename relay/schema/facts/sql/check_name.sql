-- Tests whether the schema exists and which kind of object has the name. For a view it lists the
-- underlying tables.
/* relayfleet:check_name */
SELECT n.oid IS NOT NULL AS schema_exists,
       CASE WHEN c.relkind = 'v' THEN 'a view'
            WHEN c.relkind = 'm' THEN 'a materialized view'
            WHEN c.relkind = 'f' THEN 'a foreign table'
            WHEN c.relkind = 'S' THEN 'a sequence'
            WHEN c.relkind IN ('i', 'I') THEN 'an index'
            WHEN c.relkind IN ('r', 'p') THEN 'a table'
            WHEN EXISTS (SELECT FROM pg_type AS t WHERE t.typnamespace = n.oid AND t.typname = @name::text::name) THEN 'a type'
            ELSE '' END AS kind,
       ARRAY(SELECT DISTINCT (pg_identify_object('pg_class'::regclass::oid, d.refobjid, 0)).identity
             FROM pg_rewrite AS r
             JOIN pg_depend AS d ON d.classid = 'pg_rewrite'::regclass AND d.objid = r.oid AND d.refclassid = 'pg_class'::regclass
             WHERE r.ev_class = c.oid AND d.refobjid <> c.oid LIMIT 10) AS reads
FROM (SELECT) AS one
LEFT JOIN pg_namespace AS n ON n.nspname = @schema::text
LEFT JOIN pg_class AS c ON c.relnamespace = n.oid AND c.relname = @name::text::name;
