// Command bench measures one relay, the upper bounds that database and broker set, and optionally Debezium and watermill,
// in one run on one machine. It fails on a lost event, never on speed.
//
//	make bench                 throughput, processor time, memory and latency, with claims in rows and by shard
//	BENCH=everyday make bench  latency and cost at 1 to 2,000 commits/s, the cost to writers, idleness, drain, takeover and kills
//	BENCH=scaling make bench   the drain by 1, 2 and 4 relays that a CPU limit or a distant broker holds back
//	BENCH=pair make bench      the CPU time of a drain, against another build of the relay that drains at the same time
//	BENCH=history make bench   the claim over 10 thousand, 1 and 5 million SENT rows
//	BENCH=xmin make bench      the claim while a transaction is held open for 120 s
//	BENCH=retention make bench claims while a relay deletes a million published rows
//	BENCH=order make bench     the cost of ordering by key: uniform, hot and blocked keys
//	BENCH=shards make bench    claims by shard: against rows and Debezium, with difficult backlogs, idle, with a held snapshot
//
// The environment changes it:
//
//	BENCH_PEERS=1         measure Debezium and watermill too; installs them
//	BENCH_RUNS=3          measure each thing that often, and report medians; unset: 1
//	BENCH_EVENTS=500000   events that are drained; unset: 200000, and with peers 1000000 for relay and Debezium
//	BENCH_RATE=2000       events per second while latency is measured; unset: 1000, 3000 for xmin
//	BENCH_SECONDS=30      how long latency is measured; unset: 60, 120 for xmin
//	BENCH_ONLY=relay      run only measurements whose name contains this; 'rows|shards' selects either
//	BENCH_PROFILE=DIR     write a CPU and a heap profile of each relay's drain there, for go tool pprof; it costs memory
//	BENCH_JSON=FILE       write the results as JSON too
//
// With BENCH=shards, BENCH_EVENTS is 1000000 and BENCH_SECONDS is 30 if unset, and all sizes follow them:
//
//	relay, rows; relay, shards  a million events, then 30 s of latency; Debezium likewise with BENCH_PEERS=1
//	deep backlog                the first million of 5 million events
//	uniform keys                300,000 events: the baseline for the next six
//	hot key                     half of them have one key
//	FAILED events               behind a million FAILED rows
//	blocked key                 behind a FAILED row and 100,000 rows of its key, which the relay marks during the drain
//	blocked key, marked         the same after they have been marked
//	four relays, four tables    a quarter of them in each table; memory is that of the largest relay
//	four relays, one table      including the time in which the relays share the shards
//	idle table                  30 s of CPU time without events
//	held snapshot               latency for 30 s before and 120 s during a REPEATABLE READ transaction
//
// The last two run once, whatever BENCH_RUNS says. BENCH_OTHER=FILE names another build of the relay, such as that of the
// previous commit, which runs each drain by shard in turn with this one.
//
// # BENCH=everyday
//
// It prints a Markdown table as each part ends, and at last each target as met or missed. Servers and Debezium start once.
// Contenders take turns, in another order in each run, and only one runs at a time.
// A contender that fails is left out of that table, and the run ends with its error.
// BENCH_JSON gets the whole run in the format of package results, and is written again after every part.
// BENCH_RUNS is 3 and BENCH_EVENTS 300000 if unset. BENCH_SECONDS replaces all lengths below.
// BENCH_PARTS=rates,idle selects from:
//
//	rates     commits of five events at random times: 1, 20, 200 and 2,000 a second, for 15, 10, 5 and 5 s; Poll mode at 20
//	locks     the same at 20 and 200 a second, while another session holds 20,000 advisory locks
//	replicas  four relays against one, for 5 s at 200 commits/s
//	startup   the latency of the first 400 commits, at 200 a second, after a new relay is ready; with exactly once too
//	idle      20 s without events, after 25 s in which the relay closes spare connections; it runs once
//	writers   commits/s of 32 writers for 3 s: with the trigger and without, and beside each contender and alone
//	drain     rate and memory with a backlog of BENCH_EVENTS; 'relay, Avro' encodes orders of the same size, with 20 values each;
//	          each run after the first is three drains, so three runs give medians of seven
//	takeover  the longest wait of an event after one of two relays gets SIGKILL, at 200 commits/s
//	snapshot  two relays with exactly once at 200 commits/s while a REPEATABLE READ transaction is held: 10 s at its start,
//	          10 s after three times as long, and then a takeover; it runs once
//	kills     lost events, duplicates and events out of order after three SIGKILLs and restarts in a drain of half of
//	          BENCH_EVENTS with 1,000 keys; it runs once, and an event that Debezium loses does not fail the run
//
// More contenders take part in rates, drain and kills:
//
//	relay, exactly once     delivery: ExactlyOnce
//	poller, 1 replica       the hand-written program in the folder poller, on a table with only a primary key: FOR UPDATE SKIP
//	                        LOCKED, batches of up to 5,000, and a sleep of 10 ms when the table is empty; not at 1 commit/s
//	poller, 2 replicas      two of them on one table, which are killed in turn; of the rates only 20 and 200
//	Debezium, exactly once  with BENCH_PEERS=1: distributed Connect, a Kafka transaction for each poll, backoffs of 1 ms, and
//	                        a read_committed consumer; not at 2,000 commits/s; in kills a default consumer too
//
// The targets are these. Debezium runs without exactly once in all of them.
//
//	drain         at least that of BENCH_OTHER, and 3 times Debezium's; with exactly once 0.88 times the relay's without
//	p50, p99      with exactly once below Debezium's, at 1, 20 and 200 commits/s
//	database CPU  at most 1.75 times Debezium's, at 20 and 200 commits/s; with exactly once 2.25 times
//	writers       with the trigger at least 0.95 times their rate without it
//	memory        at most 55 MB in the drain, with exactly once too
//
// BENCH_RATES=20,200 replaces the rates of all contenders. BENCH_ONLY selects from relay, polling (the relay in Poll mode), poller,
// Debezium and 'exactly once'. BENCH_OTHER takes its turn in rates (at 20 and 200), idle, drain, takeover and kills.
// This is one short measurement, with a short warm-up of the broker:
//
//	BENCH=everyday BENCH_PARTS=rates BENCH_ONLY=relay BENCH_RATES=20 BENCH_SECONDS=5 BENCH_RUNS=1 BENCH_EVENTS=10000 make bench
//
// Where the figures come from:
//
//	reached       commits/s until the last event has come; well below the rate, the machine was full and latency says little
//	p50, p99      from just before COMMIT to a consumer; of all runs together if one has under 1,000 commits
//	events/s      from the topic's offsets; with Kafka transactions the committed ones, less the share of their markers
//	database CPU  the CPU clocks of all server processes, the writers' too; processes that end meanwhile count in steps of 10 ms
//	process CPU   the sum of all replicas; memory is that of the largest replica
//	out of order  events whose first arrival follows that of a later event of the same key; a repeated arrival is only a duplicate
//	statements    pg_stat_statements, with BEGIN and COMMIT
//	round trips   TCP segments with data that the server got, by ss of iproute2; a connection that closes meanwhile is missed
//
// # BENCH=scaling
//
// The relays divide the shards evenly first, and then a backlog is committed at once. The rate is taken from 5 to 90 % of it.
// The backlog is a quarter of BENCH_EVENTS for each relay, or all of it with the default batches to a distant broker.
// BENCH_RUNS and BENCH_EVENTS are as for BENCH=everyday. BENCH_PARTS selects from:
//
//	cpu       a cgroup limits each relay to a tenth of a core; it is left out without the right to make one
//	distance  a proxy adds 20 ms to each round trip to the broker: with batches of 25 events, and with the default
//
// # BENCH=pair
//
// The relay and the program of BENCH_OTHER each drain BENCH_EVENTS at the same time, at least once, from two servers that
// they swap after each run. BENCH_RUNS is 7 and BENCH_EVENTS 500000 if unset. The results are printed, and not written as JSON.
//
// # Your own table
//
// It can drain a table of yours, and then starts no database and no broker,
// inserts nothing, and publishes what is there for real:
//
//	BENCH_URI_FILE=FILE     a file with the database's connection URI
//	BENCH_TABLE=public.outbox
//	BENCH_SERVERS=kafka:9092
//	BENCH_TOPIC=orders.events
//	BENCH_SETTINGS=FILE     a relay's settings (mapping, TLS, login) that the four above complete
//
// Database, broker, relay and this program share the machine, so a figure is
// worth something only beside another of the same run.
package main
