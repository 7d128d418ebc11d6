-- The values from which the newest rows make their topics. It runs only while every topic that the
-- relay knows is failing, or if --create or provision finds an unused topic with a single replica.
/* relayfleet:recent_topics */
SELECT DISTINCT r.parts FROM (
    SELECT ARRAY[
    {{- range $i, $column := .Columns}}
        {{- if $i}},{{end}}
        COALESCE(left(o.{{$column}}::text, 250), '')
    {{- end}}
    ] AS parts
    FROM {{.Table}} AS o ORDER BY o.{{.ID}} DESC LIMIT 5000
) AS r
LIMIT 100;
