-- Lists the user-defined row triggers that an UPDATE of the given columns fires. In tgtype, 1 is FOR EACH ROW and 16 is
-- UPDATE.
/* relayfleet:check_triggers */
SELECT t.tgname::text AS name
FROM pg_trigger AS t
WHERE t.tgrelid = @table_oid::oid AND NOT t.tgisinternal AND t.tgenabled IN ('O', 'A')
  AND t.tgtype & 1 = 1 AND t.tgtype & 16 = 16
  AND (cardinality(t.tgattr::int2[]) = 0 OR EXISTS (
           SELECT FROM pg_attribute AS a
           WHERE a.attrelid = t.tgrelid AND a.attnum = ANY (t.tgattr::int2[]) AND a.attname::text = ANY (@columns::text[])))
ORDER BY t.tgname
LIMIT 10;
