-- The columns of a table and what the role may do with them: $1 is its schema, $2 its name. No row: there is no such table.
-- One row with an empty name: the table has no columns. It needs no grant.
SELECT COALESCE(a.attname, '')::pg_catalog.text AS name,
       COALESCE(t.type, '') AS type,
       COALESCE(t.base, '') AS base,
       COALESCE(t.oid OPERATOR(pg_catalog.<>) a.atttypid, false) AS domain,
       COALESCE(t.not_null, false) AS domain_not_null,
       COALESCE(t.length, 0) AS length,
       COALESCE(a.attnotnull, false) AS not_null,
       (pg_catalog.has_schema_privilege(c.relnamespace, 'USAGE')
           AND pg_catalog.has_column_privilege(c.oid, a.attnum, 'SELECT')) IS TRUE AS readable,
       (pg_catalog.has_schema_privilege(c.relnamespace, 'USAGE')
           AND pg_catalog.has_column_privilege(c.oid, a.attnum, 'UPDATE')) IS TRUE AS writable,
       c.relkind OPERATOR(pg_catalog.=) 'r' AS unpartitioned,
       COALESCE((SELECT pg_catalog.pg_get_expr(f.adbin, f.adrelid) FROM pg_catalog.pg_attrdef AS f
                 WHERE f.adrelid OPERATOR(pg_catalog.=) c.oid AND f.adnum OPERATOR(pg_catalog.=) a.attnum
                   AND a.attgenerated OPERATOR(pg_catalog.=) 'v'), '') AS virtual
FROM pg_catalog.pg_class AS c
JOIN pg_catalog.pg_namespace AS n ON n.oid OPERATOR(pg_catalog.=) c.relnamespace
LEFT JOIN pg_catalog.pg_attribute AS a
    ON a.attrelid OPERATOR(pg_catalog.=) c.oid AND a.attnum OPERATOR(pg_catalog.>) 0 AND NOT a.attisdropped
LEFT JOIN LATERAL (
    -- From the column's type through all domains to the base type. The modifier of a varchar is its length plus 4.
    WITH RECURSIVE chain AS (
        SELECT a.atttypid AS oid, a.atttypmod AS modifier, false AS not_null
        UNION ALL
        SELECT d.typbasetype, d.typtypmod, chain.not_null OR d.typnotnull
        FROM chain JOIN pg_catalog.pg_type AS d ON d.oid OPERATOR(pg_catalog.=) chain.oid AND d.typtype OPERATOR(pg_catalog.=) 'd'
    )
    SELECT b.oid, chain.not_null,
           CASE WHEN b.typtype OPERATOR(pg_catalog.=) 'e' THEN 'enum' ELSE pg_catalog.format_type(b.oid, NULL) END AS type,
           pg_catalog.format('%s.%I', b.typnamespace::pg_catalog.regnamespace, b.typname) AS base,
           CASE WHEN b.oid OPERATOR(pg_catalog.=) 'pg_catalog.varchar'::pg_catalog.regtype
                THEN GREATEST(chain.modifier OPERATOR(pg_catalog.-) 4, 0) END AS length
    FROM chain JOIN pg_catalog.pg_type AS b ON b.oid OPERATOR(pg_catalog.=) chain.oid AND b.typtype OPERATOR(pg_catalog.<>) 'd'
) AS t ON true
WHERE n.nspname OPERATOR(pg_catalog.=) $1::pg_catalog.text
  AND c.relname OPERATOR(pg_catalog.=) $2::pg_catalog.text
  AND c.relkind OPERATOR(pg_catalog.=) ANY ('{r,p}'::pg_catalog."char"[]);
