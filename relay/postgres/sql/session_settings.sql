-- Sets timeouts and planner settings: once per session, or per transaction with database.pooling Transaction.
-- At login it has a condition on pg_backend_pid(), so that it changes no session that a pooler may share.
-- transaction_timeout exists from PostgreSQL 17 on. On older servers the advisory lock tells other relays whose connection this is.
/* relayfleet:session_settings */
SELECT {{range $i, $s := .Settings}}{{if $i}},
       {{end}}set_config({{$s.Name}}, {{$s.Value}}, {{$.Local}}){{end}}{{if .TransactionTimeout}},
       CASE WHEN current_setting('transaction_timeout', true) IS NOT NULL
            THEN set_config('transaction_timeout', '{{.TransactionTimeout}}', {{.Local}}){{if not .Local}}
            ELSE pg_advisory_lock_shared({{.ConnectionLock}})::text{{end}} END{{end}}{{if .PID}}
WHERE pg_backend_pid()::int8 = {{.PID}}{{end}};
