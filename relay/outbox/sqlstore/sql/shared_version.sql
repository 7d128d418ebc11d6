-- The query of version.sql. A claim by shard has it inside claim_state.sql, to save a statement.
{{define "checkedVersion" -}}
SELECT v.version,
       (CASE WHEN @expected::text = ANY (ARRAY['', v.version]) THEN '0'
             ELSE 'relayfleet rolls back on purpose: the table has changed, and the relay reads its definition again' END)::int4 AS assertion
FROM (
    SELECT concat_ws(' ', t::oid,
        {{- if and .ByShard .Partitioned}}
        (
            -- pg_partition_tree would lock every partition. xmin changes when one is attached
            -- again.
            WITH RECURSIVE tree AS (
                SELECT t::oid AS oid, NULL::oid AS file, NULL::xid AS attached
                UNION ALL
                SELECT i.inhrelid, pg_relation_filenode(i.inhrelid), i.xmin
                FROM tree JOIN pg_inherits AS i ON i.inhparent = tree.oid WHERE tree.file IS NULL)
            SELECT sum(COALESCE(tree.file::int8, 0) + tree.attached::text::int8) FROM tree),
        {{- else if .ByShard}}
        pg_relation_filenode(t),
        {{- end}}
        ARRAY(SELECT a.xmin FROM pg_attribute AS a
              WHERE a.attrelid = t AND a.attnum > 0 ORDER BY a.attnum),
        {{- if .ByKey}}
        (SELECT sum(i.indexrelid::int8) FROM pg_index AS i
         WHERE i.indrelid = t AND i.indisvalid),
        (SELECT s.xmin FROM pg_sequence AS s WHERE s.seqrelid = {{.SequenceOID}}),
        (SELECT c.xmin FROM pg_class AS c WHERE c.oid = {{.SequenceOID}}),
        {{- end}}
        CASE WHEN row_security_active(t) THEN ARRAY(
            SELECT p.xmin FROM pg_policy AS p
            WHERE p.polrelid = t AND true = ANY (SELECT r = 0 OR pg_has_role(r, 'USAGE') FROM (SELECT unnest(p.polroles)) AS bound (r))
            ORDER BY p.polname) END) AS version
    FROM to_regclass({{.TableName}}) AS t
    OFFSET 0
) AS v
{{- end}}
