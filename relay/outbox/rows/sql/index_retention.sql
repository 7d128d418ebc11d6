-- Published rows in the order of retention.sql.
CREATE INDEX {{.Index}} ON {{.Table}} ({{.SentTime}}{{template "indexTieBreaker" .}})
    WHERE {{.Status}} = ANY ({{.Deletable}}){{template "andIndexInFilter" .}};
