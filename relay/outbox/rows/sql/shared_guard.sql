-- The guard of every settle, release and renewal: the row still belongs to this claim, and the
-- lease has not expired. Its form leaves the planner only the primary key, so the work is bounded
-- and relays lock rows in one order: IS TRUE keeps the comparison of generations a filter, and the
-- concatenation hides the status from the partial indexes.
-- To read it with real names, see settle_sent in ../testdata/relayfleet.sql.
{{define "guard" -}}
o.{{.ID}} = ANY (@ids::{{.IDType}}[])
{{- if and .Generation .PartitionKey}}
  AND ((o.{{.ID}}, o.{{.Generation}}, o.{{.PartitionKey}}) = ANY (
          SELECT c.id, c.generation, c.partition_key
          FROM unnest(@ids::{{.IDType}}[], @generations::int8[], @partitions::text[]::{{.PartitionType}}[])
              AS c (id, generation, partition_key)
      )) IS TRUE
{{- else if .Generation}}
  AND ((o.{{.ID}}, o.{{.Generation}}) = ANY (
          SELECT c.id, c.generation
          FROM unnest(@ids::{{.IDType}}[], @generations::int8[])
              AS c (id, generation)
      )) IS TRUE
{{- end}}
  {{- template "andInPartitions" .}}
  AND (o.{{.Status}}::text || '') = {{.Claimed}}
{{- if .ClaimToken}}
  AND o.{{.ClaimToken}} = (SELECT @fence::text::{{.TokenType}})
{{- else}}
  AND pg_postmaster_start_time() = (SELECT @fence::text::timestamptz)
{{- end}}
  AND o.{{.LeaseUntil}} > clock_timestamp()
{{- end}}

-- Leaves out a row that someone has changed since the transaction @version, which is the claim or
-- its last renewal. This is no part of the guard: the relay counts such rows by repeating the
-- statement with NULL. A role with SELECT only on single columns may not read xmin.
{{define "andUnchanged" -}}
{{if not .HidesVersion}}
  AND (o.xmin = @version::xid) IS NOT FALSE
{{- end}}
{{- end}}
