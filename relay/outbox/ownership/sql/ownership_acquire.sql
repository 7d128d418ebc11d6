-- Takes the locks that say whose the table is, until the session ends: $1 and $2 are key and value of the fleet, $3 and $4 of
-- the contract, $5 and $6 of the session, which nobody else can have unless the number was drawn twice.
SELECT pg_catalog.pg_advisory_lock_shared($1::pg_catalog.int4, $2::pg_catalog.int4)::pg_catalog.text,
       pg_catalog.pg_advisory_lock_shared($3::pg_catalog.int4, $4::pg_catalog.int4)::pg_catalog.text,
       pg_catalog.pg_try_advisory_lock($5::pg_catalog.int4, $6::pg_catalog.int4);
