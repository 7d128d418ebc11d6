-- The version of the table's definition: its OID, the catalog rows of its columns, its valid indexes and its sequence.
-- It runs last in each transaction, under a lock that excludes ALTER TABLE. On an unexpected version the cast fails and rolls back.
/* relayfleet:version */
SELECT v.version,
       (CASE WHEN @expected::text = ANY (ARRAY['', v.version]) THEN '0'
             ELSE 'the table has changed, and the relay reads its definition again' END)::int4 AS assertion
FROM (
    SELECT concat_ws(' ', t::oid,{{if .ByShard}}
        COALESCE(pg_relation_filenode(t)::int8, (SELECT sum(pg_relation_filenode(p.relid)::int8) FROM pg_partition_tree(t) AS p)),{{end}}
        ARRAY(SELECT a.xmin FROM pg_attribute AS a
              WHERE a.attrelid = t AND a.attnum > 0 ORDER BY a.attnum){{if .ByKey}},
        (SELECT sum(i.indexrelid::int8) FROM pg_index AS i
         WHERE i.indrelid = t AND i.indisvalid),
        (SELECT s.xmin FROM pg_sequence AS s WHERE s.seqrelid = {{.SequenceOID}}),
        (SELECT c.xmin FROM pg_class AS c WHERE c.oid = {{.SequenceOID}}){{end}}) AS version
    FROM to_regclass({{.TableName}}) AS t
    OFFSET 0
) AS v;
