-- Only behind a pooler in session mode: runs first in a transaction, and fails it if the pooler has
-- given the connection another backend than the one that it had at its login. The failed cast puts
-- the text into the error. transaction_timeout is set for one transaction only, so that it cannot
-- end the transactions of the session's next client.
/* relayfleet:session_guard */
SELECT (CASE WHEN pg_backend_pid() = {{.Backend}} THEN '0'
             ELSE 'relayfleet rolls back on purpose: the pooler has changed the backend of this connection' END)::int4
       {{- if .TransactionTimeout}},
       CASE WHEN current_setting('transaction_timeout', true) IS NOT NULL
            THEN set_config('transaction_timeout', '{{.TransactionTimeout}}', true) END
       {{- end}};
