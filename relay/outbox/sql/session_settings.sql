-- Sets timeouts and planner settings: once per session, or per transaction with database.pooling Transaction.
/* relayfleet:session_settings */
SELECT {{range $i, $s := .Settings}}{{if $i}},
       {{end}}set_config({{$s.Name}}, {{$s.Value}}, {{$.Local}}){{end}};
