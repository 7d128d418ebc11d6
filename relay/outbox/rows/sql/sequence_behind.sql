-- Whether a row that must be published before new rows of its key has a number above the sequence's
-- position. The position is read after the statement's snapshot is taken, so a row that got its
-- number from the sequence is never above it.
/* relayfleet:sequence_behind */
SELECT EXISTS (
    SELECT FROM {{.Table}} AS o
    WHERE {{template "isUnresolved" .}}
      AND o.{{.Order}} > {{template "sequencePosition" .}}
{{- if .Halt}}
) OR EXISTS (
    SELECT FROM {{.Table}} AS o
    WHERE {{template "isFailed" .}}
      AND o.{{.Order}} > {{template "sequencePosition" .}}
{{- end}}
);
