-- Deletes published rows by their primary key. It skips locked rows, which the relay remembers and deletes later.
/* relayfleet:settle_delete */
WITH locked AS MATERIALIZED (
    SELECT c.*
    {{template "fromClaimedRows" .}}
      AND NOT {{template "isReferenced" .}}
    FOR UPDATE OF o SKIP LOCKED
)
DELETE FROM {{.Table}} AS o
USING locked AS c
WHERE {{template "isRowC" .}};
