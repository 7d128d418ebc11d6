-- Table c or its TOAST table has no option vacuum_truncate, and nobody has set it to true for
-- either.
{{define "truncatesByDefault" -}}
(SELECT bool_or(v.option_value IS NULL) AND bool_or(v.option_value::boolean) IS NOT TRUE
        FROM pg_class AS t
        LEFT JOIN LATERAL pg_options_to_table(t.reloptions) AS v ON v.option_name = 'vacuum_truncate'
        WHERE t.oid IN (c.oid, c.reltoastrelid))
{{- end}}
