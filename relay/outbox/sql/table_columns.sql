-- Lists the columns of a table and the role's privileges on them; needs no grant. A missing table
-- gives no row, and a table without columns gives one row with an empty name.
/* relayfleet:table_columns */
SELECT COALESCE(a.attname, '')::text AS name,
       COALESCE(t.type, '') AS type,
       COALESCE(t.base, '') AS base,
       COALESCE(t.oid <> a.atttypid, false) AS domain,
       COALESCE(t.not_null, false) AS domain_not_null,
       COALESCE(t.length, 0) AS length,
       COALESCE(a.attnotnull, false) AS not_null,
       (has_schema_privilege(c.relnamespace, 'USAGE')
           AND has_column_privilege(c.oid, a.attnum, 'SELECT')) IS TRUE AS readable,
       (has_schema_privilege(c.relnamespace, 'USAGE')
           AND has_column_privilege(c.oid, a.attnum, 'UPDATE')) IS TRUE AS writable,
       c.relkind = 'r' AS unpartitioned,
       has_column_privilege(c.oid, 'xmin', 'SELECT') IS NOT TRUE AS hides_version,
       COALESCE((SELECT pg_get_expr(f.adbin, f.adrelid) FROM pg_attrdef AS f
                 WHERE f.adrelid = c.oid AND f.adnum = a.attnum AND a.attgenerated = 'v'), '') AS virtual,
       COALESCE((SELECT pg_get_expr(f.adbin, f.adrelid) FROM pg_attrdef AS f
                 WHERE f.adrelid = c.oid AND f.adnum = a.attnum AND a.attgenerated <> 'v'), '') AS "default"
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
LEFT JOIN pg_attribute AS a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
LEFT JOIN LATERAL (
    -- From the column's type through all domains to the base type. The modifier of a varchar is its
    -- length plus 4.
    WITH RECURSIVE chain AS (
        SELECT a.atttypid AS oid, a.atttypmod AS modifier, false AS not_null
        UNION ALL
        SELECT d.typbasetype, d.typtypmod, chain.not_null OR d.typnotnull
        FROM chain JOIN pg_type AS d ON d.oid = chain.oid AND d.typtype = 'd'
    )
    SELECT b.oid, chain.not_null,
           CASE WHEN b.typtype = 'e' THEN 'enum' ELSE format_type(b.oid, NULL) END AS type,
           format('%s.%I', b.typnamespace::regnamespace, b.typname) AS base,
           CASE WHEN b.oid = 'varchar'::regtype::oid THEN GREATEST(chain.modifier - 4, 0) END AS length
    FROM chain JOIN pg_type AS b ON b.oid = chain.oid AND b.typtype <> 'd'
) AS t ON true
WHERE n.nspname = @schema::text
  AND c.relname = @table::text
  AND c.relkind IN ('r', 'p');
