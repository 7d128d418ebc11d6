-- The part of row o that becomes an event. The size of JSON is known only after its conversion to
-- text, so the conversion is skipped if the stored size already exceeds the limit. PostgreSQL knows
-- the size of text and bytea without reading them.
{{define "content" -}}
{{.TopicText}} AS topic, {{.RecordKey}} AS key,
               {{- if .JSONPayload}}
               CASE WHEN pg_column_size({{.JSONPayload}}) <= @max_bytes::int8 THEN {{.Payload}} END AS payload,
               pg_column_size({{.JSONPayload}}) AS stored_payload,
               {{- else}}
               {{.Payload}} AS payload,
               {{- end}}
               {{- if .JSONHeaders}}
               CASE WHEN pg_column_size({{.JSONHeaders}}) <= @max_bytes::int8 THEN {{.HeadersText}} END AS headers,
               pg_column_size({{.JSONHeaders}}) AS stored_headers,
               {{- else}}
               {{.HeadersText}} AS headers,
               {{- end}}
               {{.CreatedOrNull}} AS created_at, {{.ContentType}} AS content_type, {{.ExtraColumns}} AS extra
{{- end}}

-- The size of the content c.
{{define "contentBytes" -}}
{{if .JSONPayload -}}
    COALESCE(octet_length(c.payload), c.stored_payload, 0)::int8 + COALESCE(octet_length(c.key), 0)
{{- else -}}
    COALESCE(octet_length(c.payload), 0)::int8 + COALESCE(octet_length(c.key), 0)
{{- end}}
                {{- if .JSONHeaders}}
                + COALESCE(octet_length(c.headers), c.stored_headers, 0)
                {{- else}}
                + COALESCE(octet_length(c.headers), 0)
                {{- end}}
{{- end}}

-- The content e, or only its size if that is too large. So the size of a result is bounded.
{{define "contentOrBytes" -}}
e.topic, e.created_at, e.content_type, e.extra,
       CASE WHEN e.bytes <= @max_bytes::int8 THEN e.key END AS key,
       CASE WHEN e.bytes <= @max_bytes::int8 THEN e.payload END AS payload,
       CASE WHEN e.bytes <= @max_bytes::int8 THEN e.headers END AS headers,
       CASE WHEN e.bytes > @max_bytes::int8 THEN e.bytes END AS bytes
{{- end}}

-- An estimate that reads no payload, so that a damaged or huge one cannot fail the statement.
{{define "estimatedBytes" -}}
{{if .JSONPayload -}}
    COALESCE(pg_column_size({{.JSONPayload}}), 0) AS bytes
{{- else -}}
    COALESCE(octet_length({{.Payload}}), 0) AS bytes
{{- end}}
{{- end}}

-- What can be told of row o without its payload and headers. Compressed JSON may be far larger than
-- it is stored.
{{define "keyOnly" -}}
o.{{.EventID}}::text AS event_id,
       CASE WHEN octet_length({{.RecordKey}}) <= @max_bytes::int8 THEN {{.RecordKey}} END AS key,
       {{- if .JSONPayload}}
       pg_column_compression({{.JSONPayload}}) IS NOT NULL OR
       {{- end}}
       {{- if .JSONHeaders}}
       pg_column_compression({{.JSONHeaders}}) IS NOT NULL AS compressed
       {{- else}}
       false AS compressed
       {{- end}}
{{- end}}

-- What names row o in statements, in the database's own encoding. These bytes can always be read.
{{define "rawIdentity" -}}
convert_to(concat(o.{{.ID}}, ' ', o.{{.EventID}}, ' ', {{.PartitionText}}), getdatabaseencoding())
{{- end}}
