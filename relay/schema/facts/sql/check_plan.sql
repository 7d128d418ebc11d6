-- Plans one of the relay's statements without running it.
/* relayfleet:check_plan */
EXPLAIN (FORMAT JSON, COSTS OFF) {{.Statement}}
