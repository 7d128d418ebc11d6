-- The version of the table's definition: its identity, the row versions of its columns in the catalog, its valid indexes,
-- and the row versions of the sequence that orders it. It runs last in each transaction, when the statement in front of it
-- holds a lock that excludes ALTER TABLE. Unless $1 is empty or that version, the cast fails and undoes the transaction.
SELECT v.version,
       (CASE WHEN $1::pg_catalog.text OPERATOR(pg_catalog.=) ANY (ARRAY['', v.version]) THEN '0'
             ELSE 'the table has changed, and the relay reads its definition again' END)::pg_catalog.int4
FROM (
    SELECT pg_catalog.concat_ws(' ', t::pg_catalog.oid,
        ARRAY(SELECT a.xmin FROM pg_catalog.pg_attribute AS a
              WHERE a.attrelid OPERATOR(pg_catalog.=) t AND a.attnum OPERATOR(pg_catalog.>) 0 ORDER BY a.attnum)/*if unordered*//*else ,
        (SELECT pg_catalog.sum(i.indexrelid::pg_catalog.int8) FROM pg_catalog.pg_index AS i
         WHERE i.indrelid OPERATOR(pg_catalog.=) t AND i.indisvalid),
        (SELECT s.xmin FROM pg_catalog.pg_sequence AS s WHERE s.seqrelid OPERATOR(pg_catalog.=) {sequenceoid}),
        (SELECT c.xmin FROM pg_catalog.pg_class AS c WHERE c.oid OPERATOR(pg_catalog.=) {sequenceoid})*/) AS version
    FROM pg_catalog.to_regclass(/*regclass*/'public.outbox') AS t
    OFFSET 0
) AS v;
