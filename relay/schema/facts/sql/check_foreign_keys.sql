-- Lists the foreign keys that reference the table.
/* relayfleet:check_foreign_keys */
SELECT (pg_identify_object('pg_class'::regclass::oid, c.conrelid, 0)).identity || '.' || c.conname::text AS name
FROM pg_constraint AS c
WHERE c.contype = 'f' AND c.conparentid = 0
  {{- if .DeletesFromPartitions}}
  AND c.confrelid = ANY (@table_oid::oid || ARRAY(SELECT relid::oid FROM pg_partition_tree(@table_oid::oid::regclass)))
  {{- else}}
  AND c.confrelid = @table_oid::oid
  {{- end}}
ORDER BY 1
LIMIT 10;
