-- Default privileges may have opened the new tables to the roles of web requests, so this block
-- revokes their access. It skips the roles that do not exist.
DECLARE revocation text; created CONSTANT oid[] := ARRAY(
    SELECT to_regclass(name)::oid FROM unnest(ARRAY[{{.Names}}]) AS name
    EXCEPT SELECT unnest(NULLIF(current_setting('relayfleet.existing_tables', true), '')::oid[])
); BEGIN
{{template "revoke_web_access.sql" . -}}
