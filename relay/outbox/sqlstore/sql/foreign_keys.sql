-- The foreign keys that reference the table. A delete would cascade through them, or fail.
/* relayfleet:foreign_keys */
SELECT c.conname::text
FROM pg_constraint AS c
WHERE c.contype = 'f'
  AND c.confrelid = {{.TableName}}::regclass
ORDER BY c.conname
LIMIT 10;
