FOR revocation IN
    SELECT 'REVOKE ALL ON TABLE ' || c.oid::regclass || ' FROM ' || quote_ident(r.rolname)
    FROM pg_class AS c
    JOIN pg_roles AS r ON r.rolname IN ({{.Roles}}) AND r.oid <> c.relowner
    WHERE c.relkind IN ('r', 'S') AND (c.oid = ANY (created) OR c.oid IN (
        SELECT objid FROM pg_depend  -- the sequence of an identity column
        WHERE classid = 'pg_class'::regclass AND refclassid = classid AND refobjid = ANY (created) AND deptype = 'i'))
LOOP EXECUTE revocation; END LOOP; END
