-- Tells --create and provision whether the table is new.
/* relayfleet:create_exists */
SELECT EXISTS (SELECT FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace
               WHERE n.nspname = @schema::name AND c.relname = @table::name) AS exists;
