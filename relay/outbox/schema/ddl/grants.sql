-- All that a relay's role needs: it reads rows and writes the columns of the claim. It can neither insert nor delete, nor
-- change what an event says. CONNECT on the database everybody has, unless it was taken away.
GRANT USAGE ON SCHEMA {{.Schema}} TO {{.Role}};
GRANT SELECT ON TABLE {{.Table}} TO {{.Role}};
GRANT UPDATE ({{.Columns}})
    ON TABLE {{.Table}} TO {{.Role}};
