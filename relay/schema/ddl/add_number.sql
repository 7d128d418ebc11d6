{{.CreateSequence -}}
ALTER SEQUENCE {{.Sequence}} OWNER TO {{.Owner}};
-- Every role that may insert draws numbers, also one that is created later. USAGE cannot set them.
GRANT USAGE ON SEQUENCE {{.Sequence}} TO PUBLIC;
-- Existing rows get the first default without being written. Published rows keep it.
ALTER TABLE {{.Table}} ADD COLUMN {{.Column}} bigint DEFAULT {{.HistoryNumber}}, ALTER {{.Column}} SET DEFAULT nextval({{.SequenceName}});
ALTER SEQUENCE {{.Sequence}} OWNED BY {{.Table}}.{{.Column}};
