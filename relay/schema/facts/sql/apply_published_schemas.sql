-- Sent only by schema apply: lists the schemas of publications FOR TABLES IN SCHEMA.
/* relayfleet:apply_published_schemas */
SELECT p.pubname::text AS publication, n.nspname::text AS schema
FROM pg_publication_namespace AS s
JOIN pg_publication AS p ON p.oid = s.pnpubid
JOIN pg_namespace AS n ON n.oid = s.pnnspid;
