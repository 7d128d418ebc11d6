-- Sent only by schema apply: tests whether the role may create the relays' own tables in a schema.
-- A new schema with the role's name would be first in its search path, and receive the
-- application's tables.
/* relayfleet:apply_own_schema */
SELECT n.oid IS NOT NULL AS exists,
       CASE WHEN n.oid IS NOT NULL THEN has_schema_privilege(n.oid, 'CREATE') AND has_schema_privilege(n.oid, 'USAGE')
            ELSE has_database_privilege(current_database(), 'CREATE') AND current_user <> @schema::name END AS may_create
FROM (SELECT) AS one
LEFT JOIN pg_namespace AS n ON n.nspname = @schema::name;
