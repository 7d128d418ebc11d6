BEGIN
    SET LOCAL lock_timeout = '3s';
{{- range .Changes}}
    ALTER TABLE {{$.Table}} ALTER {{$.Column}} {{.}};
{{- end}}
    -- This default marks no row, and keeps relays stopped until the UPDATE is done.
    ALTER TABLE {{.Table}} ALTER {{.Column}} SET DEFAULT {{.Interim}};
    COMMIT;
    SET LOCAL lock_timeout = '3s';
    -- Which rows were never sent? Write a condition, or true for all, or false for none.
    UPDATE {{.Table}} SET {{.Column}} = {{.Unset}} WHERE {{.IsSet}} AND (YOUR CONDITION);
    ALTER TABLE {{.Table}} ALTER {{.Column}} SET DEFAULT {{.Unset}};
END
