-- The guard of every settle, release and renewal: the row still belongs to this claim, and the
-- lease has not expired. Its form leaves the planner only the primary key, so the work is bounded
-- and relays lock rows in one order: IS TRUE keeps the comparison of generations a filter, and the
-- concatenation hides the status from the partial indexes.
{{define "guard" -}}
o.{{.ID}} = ANY (@ids::{{.IDType}}[]){{if .Generation}}
  AND ((o.{{.ID}}, o.{{.Generation}}{{if .PartitionKey}}, o.{{.PartitionKey}}{{end}}) = ANY (
          SELECT c.id, c.generation{{if .PartitionKey}}, c.partition_key{{end}}
          FROM unnest(@ids::{{.IDType}}[], @generations::int8[]{{if .PartitionKey}}, @partitions::text[]::{{.PartitionType}}[]{{end}})
              AS c (id, generation{{if .PartitionKey}}, partition_key{{end}})
      )) IS TRUE{{end}}{{template "andInPartitions" .}}
  AND (o.{{.Status}}::text || '') = {{.Claimed}}
  AND {{if .ClaimToken}}o.{{.ClaimToken}} = (SELECT @fence::text::{{.TokenType}}){{else}}pg_postmaster_start_time() = (SELECT @fence::text::timestamptz){{end}}
  AND o.{{.LeaseUntil}} > clock_timestamp()
{{- end}}

-- Leaves out a row that someone has changed since the transaction @version, which is the claim or
-- its last renewal. This is no part of the guard: the relay counts such rows by repeating the
-- statement with NULL. A role with SELECT only on single columns may not read xmin.
{{define "andUnchanged"}}{{if not .HidesVersion}}
  AND (o.xmin = @version::xid) IS NOT FALSE{{end}}
{{- end}}
