-- Notes which tables exist already, so that the second block leaves their privileges alone.
BEGIN PERFORM set_config('relayfleet.existing_tables', ARRAY(
    SELECT to_regclass(name)::oid FROM unnest(ARRAY[{{.Names}}]) AS name
)::text, false); END
