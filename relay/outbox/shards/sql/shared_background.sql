-- The pages and entries that this transaction has read in the table's indexes. A statement reads
-- this counter before and after its scans to measure their work. Unlike a LIMIT or a count of rows,
-- it includes the dead entries.
{{define "indexWork" -}}
(SELECT sum(pg_stat_get_xact_blocks_fetched(i.indexrelid) + pg_stat_get_xact_tuples_returned(i.indexrelid))::int8
     FROM pg_index AS i WHERE i.indrelid = ANY ({{template "tableAndPartitions" .}}))
{{- end}}

-- Like "indexWork", without the pages.
{{define "indexEntries" -}}
(SELECT sum(pg_stat_get_xact_tuples_returned(i.indexrelid))::int8 FROM pg_index AS i WHERE i.indrelid = ANY ({{template "tableAndPartitions" .}}))
{{- end}}

-- The pages that this transaction has read in the table itself.
{{define "tablePages" -}}
(SELECT sum(pg_stat_get_xact_blocks_fetched(t))::int8 FROM unnest({{template "tableAndPartitions" .}}) AS t)
{{- end}}

-- What the CTEs "delayed" and "failed" of a statement have spent on dead rows: all their index
-- work, minus that for the live rows. A live row takes one index entry, and at most a fiftieth of a
-- page. The column work counts pages and entries, and the column entries only the latter.
{{define "wasted" -}}
before AS MATERIALIZED (
    SELECT {{template "indexWork" .}} AS work, {{template "indexEntries" .}} AS entries
), counted AS MATERIALIZED (
    SELECT before.*, (SELECT count(*) FROM delayed) + (SELECT count(*) FROM failed) AS live FROM before
), wasted AS MATERIALIZED (
    SELECT {{template "indexWork" .}} - counted.work - counted.live - counted.live / 50 AS work,
           {{template "indexEntries" .}} - counted.entries - counted.live AS entries
    FROM counted
)
{{- end}}

-- The dead rows that vacuum has not removed, by the table's statistics.
{{define "deadRows" -}}
(SELECT sum(pg_stat_get_dead_tuples(t))::int8 FROM unnest({{template "tableAndPartitions" .}}) AS t)
{{- end}}

-- Those of the known long transactions that are still open. A snapshot lists only the open
-- transactions below its xmax, so one at or above xmax counts as open too.
{{define "openWriters" -}}
ARRAY(SELECT w FROM unnest(@long_writers::xid[]) AS w
             WHERE age(w) <= age(pg_snapshot_xmax(pg_current_snapshot())::xid)
                OR w = ANY (ARRAY(SELECT x::xid FROM pg_snapshot_xip(pg_current_snapshot()) AS x)))
{{- end}}

-- Whether an open transaction locks row o. The row's xmax can be the id of a transaction, of a
-- savepoint or of a group of lockers (a multixact). SQL cannot tell which, so each interpretation
-- is tried for which the id is in the valid range.
-- A transaction that began after this one first called age() does not count. Otherwise, under a
-- backlog, the probe could find one shard after the other locked by settles that began while it was
-- reading.
{{define "isLocked" -}}
(NOT o.xmax = '0' AND EXISTS (
              SELECT FROM (
                  SELECT o.xmax AS xid
                  UNION ALL
                  SELECT m.xid FROM pg_class AS c, pg_get_multixact_members(
                      CASE WHEN mxid_age(o.xmax) BETWEEN 1 AND mxid_age(c.relminmxid) THEN o.xmax END) AS m
                  WHERE c.oid = o.tableoid
              ) AS locker, pg_snapshot_xmax(pg_current_snapshot()) AS newest
              WHERE CASE WHEN age(locker.xid) <= 0 THEN false
                         WHEN age(locker.xid) <= age(newest::xid) THEN true
                         WHEN age(locker.xid) <= age(pg_snapshot_xmin(pg_current_snapshot())::xid)
                         THEN pg_xact_status((newest::text::int8 - age(locker.xid) + age(newest::xid))::text::xid8) = 'in progress' END))
{{- end}}
