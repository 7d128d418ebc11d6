-- Lists the foreign keys whose actions delete rows of the table, or change one of the given
-- columns. A key of a parent or a partition counts too, and so does one whose column is the source
-- of a generated column. The action c is CASCADE, n is SET NULL and d is SET DEFAULT.
-- to_jsonb reads the columns that older versions of the catalog lack.
/* relayfleet:check_cascades */
WITH RECURSIVE below (oid) AS (
    SELECT @table_oid::oid
    UNION
    SELECT i.inhrelid FROM pg_inherits AS i
    JOIN below AS b ON i.inhparent = b.oid
    JOIN pg_class AS child ON child.oid = i.inhrelid AND (child.relispartition OR @with_children::bool)
), keys AS (
    SELECT c.conrelid, c.conname, c.conkey, c.confdeltype, c.confupdtype,
           COALESCE(NULLIF(to_jsonb(c) -> 'confdelsetcols', 'null'), to_jsonb(c.conkey)) AS set_on_delete
    FROM pg_constraint AS c
    WHERE c.contype = 'f' AND c.conparentid = 0 AND to_jsonb(c) ->> 'conenforced' IS DISTINCT FROM 'false'
      AND c.conrelid = ANY (ARRAY(SELECT oid FROM below UNION SELECT relid::oid FROM pg_partition_ancestors(@table_oid::oid::regclass)))
)
SELECT (pg_identify_object('pg_class'::regclass::oid, k.conrelid, 0)).identity AS defined_on, k.conname::text AS name,
       k.confdeltype = 'c' AS deletes, changed.columns AS changes
FROM keys AS k
CROSS JOIN LATERAL (
    SELECT ARRAY(
        SELECT DISTINCT a.attname::text
        FROM unnest(k.conkey) AS source (attnum)
        JOIN pg_attribute AS a ON a.attrelid = k.conrelid AND a.attname::text = ANY (@columns::text[])
        WHERE (k.confupdtype IN ('c', 'n', 'd') OR k.confdeltype IN ('n', 'd') AND k.set_on_delete @> to_jsonb(source.attnum))
          AND (a.attnum = source.attnum OR EXISTS (
              SELECT FROM pg_attrdef AS f
              JOIN pg_depend AS d ON d.classid = 'pg_attrdef'::regclass::oid AND d.objid = f.oid
              WHERE f.adrelid = a.attrelid AND f.adnum = a.attnum AND d.refobjid = a.attrelid AND d.refobjsubid = source.attnum))
        ORDER BY 1)
) AS changed (columns)
WHERE k.confdeltype = 'c' OR cardinality(changed.columns) > 0
ORDER BY deletes DESC, 1, 2
LIMIT 20;
