-- Lists what the catalog says of each column beside its type. Conditions are those on this column
-- alone.
/* relayfleet:suggest_columns */
SELECT a.attname::text AS name,
       regexp_replace(COALESCE(pg_get_expr(d.adbin, d.adrelid), pg_get_expr(t.typdefaultbin, 0), ''), '^[(]*NULL::.*', '') AS default_value,
       EXISTS (SELECT FROM pg_sequence AS s
               WHERE s.seqincrement = 1 AND s.seqcache = 1 AND NOT s.seqcycle AND s.seqrelid IN (
                   SELECT p.objid FROM pg_depend AS p
                   WHERE p.classid = 'pg_class'::regclass AND p.refobjid = a.attrelid AND p.refobjsubid = a.attnum AND p.deptype = 'i'
                   UNION ALL
                   SELECT p.refobjid FROM pg_depend AS p
                   WHERE p.classid = 'pg_attrdef'::regclass AND p.objid = d.oid AND pg_get_expr(d.adbin, d.adrelid) LIKE 'nextval(%')) AS rising,
       EXISTS (SELECT FROM pg_constraint AS c WHERE c.conrelid = a.attrelid AND c.contype = 'c' AND a.attnum = ANY (c.conkey)) AS checked,
       ARRAY(SELECT e.enumlabel::text FROM pg_enum AS e WHERE e.enumtypid IN (t.oid, t.typbasetype) ORDER BY e.enumsortorder) AS labels,
       ARRAY(SELECT pg_get_expr(c.conbin, c.conrelid) FROM pg_constraint AS c
             WHERE c.contype = 'c' AND (c.conrelid = a.attrelid AND c.conkey = ARRAY[a.attnum] OR c.contypid = t.oid)
             UNION ALL
             SELECT p.predicate FROM pg_index AS x, pg_get_expr(x.indpred, x.indrelid) AS p (predicate)
             WHERE x.indrelid = a.attrelid AND p.predicate !~ ' (AND|OR) '
               AND split_part(translate(p.predicate, '():', '   '), '=', 1) LIKE '% ' || quote_ident(a.attname) || ' %') AS conditions,
       EXISTS (SELECT FROM pg_partition_tree(a.attrelid::regclass) AS l
               JOIN pg_partitioned_table AS p ON p.partrelid = l.relid
               JOIN pg_attribute AS k ON k.attrelid = p.partrelid AND k.attnum = ANY (p.partattrs::int2[])
               WHERE k.attname = a.attname) AS partitions
FROM pg_attribute AS a
JOIN pg_type AS t ON t.oid = a.atttypid
LEFT JOIN pg_attrdef AS d ON d.adrelid = a.attrelid AND d.adnum = a.attnum
WHERE a.attrelid = @table::text::regclass AND a.attnum > 0 AND NOT a.attisdropped
ORDER BY a.attnum;
