GRANT USAGE ON SCHEMA {{.Schema}} TO {{.Role}};
GRANT SELECT ON TABLE {{.Table}} TO {{.Role}};
GRANT UPDATE ({{.Columns}})
    ON TABLE {{.Table}} TO {{.Role}};
