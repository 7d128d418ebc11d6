-- Locks the published rows that settle_delete.sql and settle_mark.sql then remove, and leaves their
-- ordinals in a setting of the transaction. It skips locked rows, which the relay remembers and
-- removes later. Such a lock may end at any moment, so only this statement decides which rows go.
-- It also returns the rows that someone has changed since the claim, other than by mark_failed.sql.
/* relayfleet:settle_lock */
WITH locked AS MATERIALIZED (
    SELECT c.ordinal, o.xmin <> c.version AND NOT {{template "wasMarked" .}} AS is_changed
    {{template "fromPublishedRows" .}}
    {{- if .KeepsRows}}
    FOR NO KEY UPDATE OF o SKIP LOCKED
    {{- else}}
    FOR UPDATE OF o SKIP LOCKED
    {{- end}}
)
SELECT set_config('relayfleet.locked_rows', ARRAY(SELECT ordinal FROM locked)::text, true)::int8[] AS locked,
       ARRAY(SELECT ordinal FROM locked WHERE is_changed) AS changed;
