-- Deletes the published rows that settle_lock.sql has locked, by their primary key. It has no WITH,
-- which PostgreSQL refuses on a table with a DO ALSO rule.
/* relayfleet:settle_delete */
DELETE FROM {{.Table}} AS o
USING (
    {{template "lockedRows" .}}
      AND NOT {{template "isReferenced" .}}
    OFFSET 0
) AS c
WHERE {{template "hasPrimaryKeyOfC" .}};
