// Command bench measures one relay, the upper bounds that database and broker set, and optionally
// Debezium and watermill, in one run on one machine. It fails on a lost event, never on speed.
//
//	make bench                 throughput, processor time, memory and latency, with claims in rows
//	                           and by shard
//	BENCH=everyday make bench  the recommended setup: latency, cost, takeover, drain and kills
//	BENCH=scaling make bench   the drain by 1, 2 and 4 relays that a CPU limit or a distant broker
//	                           holds back
//	BENCH=pair make bench      the CPU time of a drain, against another build of the relay that
//	                           drains at the same time
//	BENCH=batches make bench   the rate and the cost of a drain by batch size
//	BENCH=history make bench   the claim over 10 thousand, 1 and 5 million SENT rows
//	BENCH=xmin make bench      the claim while a transaction is held open for 120 s
//	BENCH=retention make bench claims while a relay deletes a million published rows
//	BENCH=order make bench     the cost of ordering by key: uniform, hot and blocked keys
//	BENCH=shards make bench    claims by shard: against rows and Debezium, with difficult backlogs,
//	                           idle, with a held snapshot
//
// The environment changes it:
//
//	BENCH_PEERS=1         measure Debezium and watermill too; installs them
//	BENCH_RUNS=3          measure each thing that often, and report medians; unset: 1
//	BENCH_EVENTS=500000   events that are drained; unset: 200000, and with peers 1000000 for relay
//	                      and Debezium
//	BENCH_RATE=2000       events per second while latency is measured; unset: 1000, 3000 for xmin
//	BENCH_SECONDS=30      how long latency is measured; unset: 60, 120 for xmin
//	BENCH_ONLY=relay      run only measurements whose name contains this; 'rows|shards' selects
//	                      either
//	BENCH_PROFILE=DIR     write a CPU and a heap profile of each relay's drain there, for go tool
//	                      pprof; it costs memory
//	BENCH_JSON=FILE       write the results as JSON too
//
// With BENCH=shards, BENCH_EVENTS is 1000000 and BENCH_SECONDS is 30 if unset, and all sizes follow
// them:
//
//	relay, rows; relay, shards  a million events, then 30 s of latency; Debezium likewise with
//	                            BENCH_PEERS=1
//	deep backlog                the first million of 5 million events
//	uniform keys                300,000 events: the baseline for the next six
//	hot key                     half of them have one key
//	FAILED events               behind a million FAILED rows
//	blocked key                 behind a FAILED row and 100,000 rows of its key, which the relay
//	                            marks during the drain
//	blocked key, marked         the same after they have been marked
//	four relays, four tables    a quarter of them in each table; memory is that of the largest relay
//	four relays, one table      including the time in which the relays share the shards
//	idle table                  30 s of CPU time without events
//	held snapshot               latency for 30 s before and 120 s during a REPEATABLE READ
//	                            transaction
//
// The last two run once, whatever BENCH_RUNS says. BENCH_OTHER=FILE names another build of the
// relay, such as that of the previous commit, which runs each drain by shard in turn with this one.
//
// # BENCH=everyday
//
// It measures the recommended setup: two relays with exactly once, and a synchronous standby. The
// standby is pg_receivewal --synchronous, from the PostgreSQL that micromamba installs. A turn
// fails unless pg_stat_replication shows the standby as synchronous before and after it. These
// contenders each have such a standby:
//
//	two relays, exactly once
//	                        with wakeUp.mode Poll, on a table without the trigger
//	two relays, Table ordering
//	                        the same with ordering.mode Table and its indexes; in rates, drain and
//	                        kills
//	two relays, batches of 5,000
//	                        the first with the pollers' batch size; only in drain
//	Debezium                with BENCH_PEERS=1
//	Debezium, exactly once  with BENCH_PEERS=1: distributed Connect, a Kafka transaction for each
//	                        poll, backoffs of 1 ms, and a read_committed consumer
//	two pollers             the program in the folder poller, on a table with only a primary key:
//	                        FOR UPDATE SKIP LOCKED, batches of up to 5,000, and a sleep of 10 ms
//	                        when the table is empty; not at 1 commit/s
//
// The single relays have none: 'no standby, at least once' and 'no standby, exactly once'.
// BENCH_OTHER adds the same relays of another build, which needs the tag nomanager. Their names end
// in 'other program'. They get the same tables and settings, and take part as two relays in rates,
// drain and idle, and as a single relay with exactly once in rates and drain.
//
// Servers and Debezium's virtual machines start once, and are warmed up for their JIT compilers.
// Then the contenders take turns, in another order in each run, and except in the part idle only
// one runs at a time. A turn starts the contender on an empty table. From its first event on, it
// publishes 200 commits/s for 20 s, and only then is it measured. The rates and the drain share one
// turn, and so does a profile of BENCH_PROFILE.
//
// The run prints a Markdown table as each part ends. A contender that fails in a turn is left out
// of that turn's tables, and the run ends with its error. BENCH_JSON gets the whole run in the
// format of package results, and is written again after every part. BENCH_RUNS is 3 and
// BENCH_EVENTS 150000 if unset. BENCH_SECONDS replaces all lengths below, and the 20 s if it is
// shorter. BENCH_PARTS=rates,drain selects from:
//
//	rates     commits of five events at random times: 200, 20 and 1 a second, for 5, 17 and 8 s, with
//	          the single relays too; the length at 20 gives 1,000 commits in all runs together
//	drain     rate and memory with a backlog of BENCH_EVENTS that one transaction commits, with the
//	          single relays too; 'no standby, Avro' encodes orders of the same size, with 20 values
//	takeover  the longest wait of an event at 200 commits/s, after the one of two relays that has
//	          most shards gets SIGKILL, and after it gets SIGTERM
//	idle      once: two relays with a standby and two without, side by side on their own servers, for
//	          30 s after a warm-up at 20 commits/s and a wait of 20 s
//	writers   commits/s of 32 writers for 3 s beside a single relay, with the trigger and without;
//	          each of the two has all its runs in one turn
//	inserts   the time of the application's INSERT of one event into each contender's table, from one
//	          connection, without a relay and without waiting for the disk
//	kills     once, and without a warm-up: lost events, duplicates and events out of order after
//	          three SIGKILLs and restarts in a drain of three quarters of BENCH_EVENTS with 1,000
//	          keys; pollers are killed in turn, and an event that Debezium loses is no failure
//
// BENCH_RATES=20,200 replaces the rates, and BENCH_ONLY selects by the names above. This is one
// short measurement, with short warm-ups:
//
//	BENCH=everyday BENCH_PARTS=rates BENCH_ONLY=relay BENCH_RATES=20 BENCH_SECONDS=5 \
//	    BENCH_RUNS=1 BENCH_EVENTS=10000 make bench
//
// This compares the drains of both ordering modes and Debezium, all with exactly once:
//
//	BENCH=everyday BENCH_PEERS=1 BENCH_PARTS=drain BENCH_ONLY='two relays|Debezium,' make bench
//
// This compares the latency of two builds, with 1,000 commits in each run:
//
//	BENCH=everyday BENCH_PARTS=rates BENCH_ONLY='two relays, exactly once' BENCH_RATES=20 \
//	    BENCH_SECONDS=50 BENCH_OTHER=FILE make bench
//
// Where the figures come from:
//
//	reached       commits/s until the last event has come; well below the rate, the machine was full
//	              and latency says little
//	p50, p99      from just before COMMIT to a consumer; of all runs together if one has under 1,000
//	              commits, and no p99 if all together have under 1,000
//	at work       the most relays that had shards at the end of a run; two cost more than one
//	events/s      from the topic's offsets; with Kafka transactions the committed ones, less the
//	              share of their markers
//	database CPU  the CPU clocks of all server processes, the writers' and the WAL sender's too, but
//	              not the standby's; processes that end meanwhile count in steps of 10 ms;
//	              a drain counts from the backlog's commit, so the WAL that the server has
//	              decoded for Debezium by then is left out
//	process CPU   the sum of all replicas; memory is that of the largest replica
//	out of order  events whose first arrival follows that of a later event of the same key; a
//	              repeated arrival is only a duplicate
//	statements    pg_stat_statements, with BEGIN, COMMIT and peeks, but without the application's
//	machine busy  the use of all cores by any process, from /proc/stat
//	round trips   TCP segments with data that the server got, by ss of iproute2; a connection that
//	              closes meanwhile is missed
//
// # BENCH=scaling
//
// A backlog is committed at once, and refilled whenever half of it is gone, until the shards have
// spread evenly. The rate is taken from 5 to 90 % of what is left then. The backlog is a quarter of
// BENCH_EVENTS for each relay, or all of it with the default batches to a distant broker.
// BENCH_RUNS is 3 and BENCH_EVENTS 300000 if unset. BENCH_PARTS selects from:
//
//	cpu       a cgroup limits each relay to a tenth of a core; it is left out without the right to
//	          make one
//	distance  a proxy adds 20 ms to each round trip to the broker: with batches of 25 events, and
//	          with the default
//
// # BENCH=batches
//
// One running relay drains a backlog that is committed at once, at least once and without a
// standby. The batch sizes take turns, by shard and in rows. The backlog has BENCH_EVENTS events,
// but at most 500 batches. Statements and CPU time count from the commit until the last row is
// settled, so neither the INSERT nor the relay's start is part of them. BENCH_RUNS is 3 and
// BENCH_EVENTS 40000 if unset. The results are medians.
//
// # BENCH=pair
//
// The relay and the program of BENCH_OTHER each drain BENCH_EVENTS at the same time, at least once,
// from two servers that they swap after each run. BENCH_RUNS is 7 and BENCH_EVENTS 500000 if unset.
// The results are printed, and not written as JSON.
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
