-- Default privileges would open what is created here to the roles of web requests, so this block
-- revokes their access in the same transaction. It leaves an existing table or sequence alone.
DECLARE
    relation CONSTANT text := {{.Name}};
    is_new CONSTANT boolean := to_regclass(relation) IS NULL;
    created oid[];
    revocation text;
BEGIN
{{.Create -}}
IF is_new THEN created := ARRAY[to_regclass(relation)]; END IF;
{{template "revoke_web_access.sql" . -}}
