-- FAILED rows, for the backlog and for replays.
CREATE INDEX {{.Index}} ON {{.Table}} ({{.FailedTime}}{{template "indexTieBreaker" .}}) WHERE {{.Status}} = {{.Failed}}{{template "andIndexInFilter" .}};
