CREATE SEQUENCE {{.Sequence}};
ALTER SEQUENCE {{.Sequence}} OWNER TO {{.Owner}};
{{- if .Writers}}
GRANT USAGE ON SEQUENCE {{.Sequence}} TO {{.Writers}};
{{- end}}
ALTER TABLE {{.Table}} ADD COLUMN {{.Column}} bigint, ALTER {{.Column}} SET DEFAULT nextval({{.SequenceName}});
ALTER SEQUENCE {{.Sequence}} OWNED BY {{.Table}}.{{.Column}};
