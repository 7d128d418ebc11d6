-- Lists the publications of logical replication that would include the scratch tables.
/* relayfleet:selftest_publications */
SELECT pubname::text AS name FROM pg_publication WHERE puballtables ORDER BY 1;
