-- Part of the audit of progress: the first queued row and the first due retry of each shard. A scan starts at the beginning
-- while that is cheap, and otherwise where the previous one ended. After half a second the other shards are left out.
-- A row that an open transaction locks is passed over, and so are the later rows of its key: relays publish them, and
-- remove them later. The row's xmax names a transaction, a savepoint or a group of lockers (a multixact).
-- SQL cannot tell which, so each reading that is in range is tried.
/* relayfleet:audit_heads */
SELECT s.shard, s.first, f.number AS oldest, q.number AS queued, d.number AS retry, d.due::text AS due,
       {{if .SequenceHasPosition}}{{template "sequencePosition" .}}{{else}}NULL::int8{{end}} AS sequence_position
FROM (
    SELECT p.shard,
           CASE WHEN p.nth > 1 AND clock_timestamp() - statement_timestamp() > interval '500 ms' THEN NULL
                WHEN @rescan::bool AND (p.nth = 1 OR clock_timestamp() - statement_timestamp() < interval '50 ms')
                THEN '-9223372036854775808'::int8
                ELSE p.position END AS first
    FROM unnest(@shards::int8[], @positions::int8[]) WITH ORDINALITY AS p (shard, position, nth)
    OFFSET 0
) AS s
LEFT JOIN LATERAL (
        SELECT o.{{.Order}}::int8 AS number
        FROM {{.Table}} AS o
        WHERE s.first IS NOT NULL AND {{template "isQueued" .}}
          AND ({{.Shard}}, o.{{.Order}}) >= (s.shard, s.first)
          AND ({{.Shard}}, o.{{.Order}}) <= (s.shard, 9223372036854775807)
        ORDER BY {{.Shard}}, o.{{.Order}} LIMIT 1
) AS f ON true
LEFT JOIN LATERAL (
        SELECT this.number
        FROM {{.Table}} AS o, LATERAL (SELECT o.{{.Order}}::int8 AS number, {{.KeyHash}} AS key_hash) AS this
        WHERE f.number IS NOT NULL AND {{template "isQueued" .}}
          AND ({{.Shard}}, o.{{.Order}}) >= (s.shard, f.number)
          AND ({{.Shard}}, o.{{.Order}}) <= (s.shard, 9223372036854775807)
          AND NOT EXISTS (
              SELECT FROM {{.Table}} AS o
              WHERE {{template "isQueued" .}} AND {{.KeyHash}} = this.key_hash
                AND ({{.Shard}}, o.{{.Order}}) >= (s.shard, f.number) AND ({{.Shard}}, o.{{.Order}}) < (s.shard, this.number)
              OFFSET 0)
          AND (o.xmax = '0' OR NOT EXISTS (
              SELECT FROM (
                  SELECT o.xmax AS xid
                  UNION ALL
                  SELECT m.xid FROM pg_class AS c, pg_get_multixact_members(
                      CASE WHEN mxid_age(o.xmax) BETWEEN 1 AND mxid_age(c.relminmxid) THEN o.xmax END) AS m
                  WHERE c.oid = o.tableoid
              ) AS locker, pg_snapshot_xmax(pg_current_snapshot()) AS newest
              WHERE CASE WHEN age(locker.xid) <= age(newest::xid) THEN true
                         WHEN age(locker.xid) <= age(pg_snapshot_xmin(pg_current_snapshot())::xid)
                         THEN pg_xact_status((newest::text::int8 - age(locker.xid) + age(newest::xid))::text::xid8) = 'in progress' END))
        ORDER BY {{.Shard}}, o.{{.Order}} LIMIT 1
) AS q ON true
LEFT JOIN LATERAL (
    SELECT r.* FROM (
        SELECT o.{{.Order}}::int8 AS number, o.{{.NextAttemptAt}} AS due
        {{template "fromDueRows" .}} LIMIT 1) AS r
    WHERE s.first IS NOT NULL
) AS d ON true;
