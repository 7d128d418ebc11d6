-- Default privileges would open what is created here to the roles of web requests, so this block
-- revokes their access in the same transaction. It leaves an existing table or sequence alone.
DECLARE
    relation CONSTANT text := {{.Name}};
    is_new CONSTANT boolean := to_regclass(relation) IS NULL;
    revocation text;
BEGIN
{{.Create -}}
FOR revocation IN
    SELECT format('REVOKE ALL ON TABLE %s FROM %I', c.oid::regclass, r.rolname)
    FROM pg_class AS c
    JOIN pg_roles AS r ON r.rolname IN ({{.Roles}}) AND r.oid <> c.relowner
    WHERE is_new AND c.relkind IN ('r', 'S') AND (c.oid = to_regclass(relation) OR c.oid IN (
        SELECT objid FROM pg_depend  -- the sequence of an identity column
        WHERE classid = 'pg_class'::regclass AND refclassid = classid AND refobjid = to_regclass(relation) AND deptype = 'i'))
LOOP
    EXECUTE revocation;
END LOOP;
END
