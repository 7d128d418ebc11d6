{{if .ByShard -}}
-- The relay's role cannot insert or alter an event. It also needs CONNECT on the database, which PUBLIC has by default.
{{else -}}
-- The relay's role reads rows and updates the claim columns. It cannot insert, delete or alter an event. It also needs
-- CONNECT on the database, which PUBLIC has by default.
{{end -}}
GRANT USAGE ON SCHEMA {{.Schema}} TO {{.Role}};
GRANT SELECT ON TABLE {{.Table}} TO {{.Role}};
GRANT UPDATE ({{.Columns}})
    ON TABLE {{.Table}} TO {{.Role}};
