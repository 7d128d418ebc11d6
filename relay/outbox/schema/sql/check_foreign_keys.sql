-- Lists the foreign keys that reference the table.
/* relayfleet:check_foreign_keys */
SELECT (pg_identify_object('pg_class'::regclass::oid, c.conrelid, 0)).identity || '.' || c.conname::text AS name
FROM pg_constraint AS c
WHERE c.contype = 'f' AND c.confrelid = @table_oid::oid AND c.conparentid = 0
ORDER BY 1
LIMIT 10;
