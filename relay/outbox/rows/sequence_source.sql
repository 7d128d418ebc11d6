-- The sequences that fill column $1: that of its identity or its default, in the table and in each partition, and those that
-- are only OWNED BY it, from which a trigger or the application draws.
SELECT q.seqrelid AS oid,
       pg_catalog.format('%s.%I', c.relnamespace::pg_catalog.regnamespace, c.relname) AS name,
       pg_catalog.has_schema_privilege(c.relnamespace, 'USAGE') AND pg_catalog.has_sequence_privilege(q.seqrelid, 'SELECT') AS readable,
       c.relnamespace::pg_catalog.regnamespace::pg_catalog.text AS schema,
       r.is_root AS of_root, s.automatic, s.computed, q.seqcache AS cache, q.seqincrement AS increment, q.seqcycle AS cycles
FROM (SELECT /*regclass*/'public.outbox'::pg_catalog.regclass AS relation, true AS is_root
      UNION ALL
      SELECT l.relid, false FROM pg_catalog.pg_partition_tree(/*regclass*/'public.outbox'::pg_catalog.regclass) AS l
      WHERE l.level OPERATOR(pg_catalog.>) 0) AS r
JOIN pg_catalog.pg_attribute AS a ON a.attrelid OPERATOR(pg_catalog.=) r.relation AND a.attname OPERATOR(pg_catalog.=) $1::pg_catalog.text
CROSS JOIN LATERAL (
    SELECT d.objid AS sequence, d.deptype OPERATOR(pg_catalog.=) 'i' AS automatic, false AS computed
    FROM pg_catalog.pg_depend AS d
    WHERE d.refclassid OPERATOR(pg_catalog.=) 'pg_catalog.pg_class'::pg_catalog.regclass
      AND d.refobjid OPERATOR(pg_catalog.=) a.attrelid AND d.refobjsubid OPERATOR(pg_catalog.=) a.attnum
      AND d.classid OPERATOR(pg_catalog.=) 'pg_catalog.pg_class'::pg_catalog.regclass
    UNION ALL
    SELECT d.refobjid, true,
           pg_catalog.pg_get_expr(f.adbin, f.adrelid) OPERATOR(pg_catalog.!~) '^[(]?nextval[(].*::regclass[)]([)]::[a-z]+)?$'
    FROM pg_catalog.pg_attrdef AS f
    JOIN pg_catalog.pg_depend AS d
      ON d.classid OPERATOR(pg_catalog.=) 'pg_catalog.pg_attrdef'::pg_catalog.regclass AND d.objid OPERATOR(pg_catalog.=) f.oid
         AND d.refclassid OPERATOR(pg_catalog.=) 'pg_catalog.pg_class'::pg_catalog.regclass
    WHERE f.adrelid OPERATOR(pg_catalog.=) a.attrelid AND f.adnum OPERATOR(pg_catalog.=) a.attnum
) AS s
JOIN pg_catalog.pg_sequence AS q ON q.seqrelid OPERATOR(pg_catalog.=) s.sequence
JOIN pg_catalog.pg_class AS c ON c.oid OPERATOR(pg_catalog.=) q.seqrelid;
