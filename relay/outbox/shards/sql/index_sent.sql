-- Marked rows in the order of retention.sql.
CREATE INDEX {{.Index}} ON {{.Table}} ({{.SentAt}}) WHERE {{.SentAt}} IS NOT NULL;
