-- Tests over synthetic rows whether an existing index has the same rows and keys as a wanted index.
-- It reads no table.
/* relayfleet:check_index_equivalent */
SELECT bool_and((({{.Predicate.Existing}}) IS TRUE) = (({{.Predicate.Wanted}}) IS TRUE))
{{- range .Keys}}
       AND COALESCE(bool_and(({{.Existing}}) IS NOT DISTINCT FROM ({{.Wanted}})) FILTER (WHERE {{$.Predicate.Wanted}}), true)
{{- end}} AS equivalent
FROM ({{.SyntheticRows}}) AS synthetic;
