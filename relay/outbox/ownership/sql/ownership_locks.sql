-- The advisory locks that others hold in this database under any of the keys $1: who, which key, and the value. Every role may
-- read them. The view is one moment of the whole lock table.
SELECT l.pid, l.classid, l.objid
FROM pg_catalog.pg_locks AS l
WHERE l.locktype OPERATOR(pg_catalog.=) 'advisory' AND l.objsubid OPERATOR(pg_catalog.=) 2 AND l.granted
  AND l.database OPERATOR(pg_catalog.=) (SELECT d.oid FROM pg_catalog.pg_database AS d
                                         WHERE d.datname OPERATOR(pg_catalog.=) pg_catalog.current_database())
  AND l.classid OPERATOR(pg_catalog.=) ANY ($1::pg_catalog.oid[])
  AND l.pid OPERATOR(pg_catalog.<>) pg_catalog.pg_backend_pid();
