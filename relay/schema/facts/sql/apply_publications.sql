-- Sent only by schema apply, before it adds tables or columns: lists the publications of logical
-- replication.
/* relayfleet:apply_publications */
SELECT p.pubname::text AS name, p.puballtables AS has_all_tables FROM pg_publication AS p ORDER BY 1;
