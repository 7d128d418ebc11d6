-- Tells --create and provision whether an empty table has ever had a row. It runs only if the
-- fleet's topic has a single replica and no records.
/* relayfleet:create_is_unused */
SELECT COALESCE(bool_and(CASE WHEN has_sequence_privilege(s.seqrelid, 'SELECT, USAGE')
                              THEN pg_sequence_last_value(s.seqrelid) IS NULL ELSE false END), false) AS is_unused
FROM pg_depend AS d JOIN pg_sequence AS s ON s.seqrelid = d.objid
WHERE d.classid = 'pg_class'::regclass AND d.refclassid = 'pg_class'::regclass AND d.refobjid = @table::text::regclass;
