-- Sets timeouts and planner settings: once per session, or per transaction with database.pooling
-- Transaction. At login it has a condition on pg_backend_pid(), so that it changes no session that
-- a pooler may share. transaction_timeout exists from PostgreSQL 17 on; behind a pooler in session
-- mode, session_guard sets it instead. A relay's session without that timeout takes an advisory
-- lock, by which other relays can tell whose connection it is if a transaction hangs. Commands do
-- not take that lock.
/* relayfleet:session_settings */
SELECT
{{- range $i, $s := .Settings}}
       {{- if $i}},{{end}}
       set_config({{$s.Name}}, {{$s.Value}}, {{$.Local}})
{{- end}}
{{- if .TransactionTimeout}},
       CASE WHEN current_setting('transaction_timeout', true) IS NOT NULL
            {{- if .Pooled}}
            THEN set_config('transaction_timeout', '0', {{.Local}}) END
            {{- else}}
            THEN set_config('transaction_timeout', '{{.TransactionTimeout}}', {{.Local}}) END
            {{- end}}
{{- end}}
{{- if .ConnectionLock}},
       CASE WHEN {{.Pooled}} OR current_setting('transaction_timeout', true) IS NULL
            THEN pg_advisory_lock_shared({{.ConnectionLock}})::text END
{{- end}}
{{- if .PID}}
WHERE pg_backend_pid()::int8 = {{.PID}}
{{- end}};
