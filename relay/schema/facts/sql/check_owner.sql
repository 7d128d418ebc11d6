-- Before a sequence is added: the table's owner, quoted, who must own the sequence too.
/* relayfleet:check_owner */
SELECT relowner::regrole::text AS owner FROM pg_class WHERE oid = @table_oid::oid;
