-- Sent only by schema apply, before relays first serve a table by shard: counts its rows.
/* relayfleet:apply_count */
SELECT count(*) FILTER (WHERE {{.Unpublished}}) AS unpublished,
       count(*) FILTER (WHERE {{.Published}}) AS published,
       COALESCE(to_char(min({{.Created}}) FILTER (WHERE {{.Unpublished}}), 'YYYY-MM-DD HH24:MI:SS'), '') AS oldest,
       COALESCE(to_char(max({{.Created}}) FILTER (WHERE {{.Unpublished}}), 'YYYY-MM-DD HH24:MI:SS'), '') AS newest
FROM {{.Table}};
