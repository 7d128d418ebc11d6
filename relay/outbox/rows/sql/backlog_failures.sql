-- Lists the errors of the oldest FAILED rows. They are escaped, so that they can be read whatever
-- bytes they hold.
/* relayfleet:backlog_failures */
SELECT encode(convert_to(left(COALESCE({{.ErrorText}}, ''), {{.ErrorLength}}), getdatabaseencoding()), 'escape') AS error
FROM {{.Table}} AS o
WHERE {{template "isFailed" .}}
ORDER BY o.{{.FailedTime}}{{template "tieBreaker" .}}
LIMIT {{.ExplainedFailures}};
