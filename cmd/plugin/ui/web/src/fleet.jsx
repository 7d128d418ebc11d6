import { useRef, useState } from "preact/hooks";
import { Link } from "./address.jsx";
import { Chart } from "./chart.jsx";
import { SuspendDialog } from "./dialog.jsx";
import { EventDialog } from "./event.jsx";
import { FailedEvents } from "./failed.jsx";
import { count, duration, epoch, number, sentence, since, UNKNOWN } from "./format.js";
import { age, HOUR, rate, relays, span, steps } from "./history.js";
import { ReplayDialog, Replays } from "./replay.jsx";
import { useNow } from "./server.js";
import { Message, Text } from "./text.jsx";
import { Advice, Age, Backlog, Card, Facts, OldestUnsent, RelayCount, Sampled, State, Table, Watched, WhyNoBacklog } from "./widgets.jsx";

export const Fleet = ({ address, parts }) => (
  <>
    <nav><Link to={{ ...address, fleet: "" }}>← All fleets</Link></nav>
    {parts.fleet ? <Details key={parts.fleet.uid} {...parts} /> : (
      <>
        <h1><Text text={address.fleet} /></h1>
        <p class="card empty" role="alert">This fleet does not exist, or is outside the namespaces or the label selector of this page. It may have been deleted.</p>
      </>
    )}
  </>
);

// useDialog returns the focus to where the first dialog was opened. The browser cannot do that if
// one dialog has replaced another.
function useDialog() {
  const [dialog, setDialog] = useState();
  const returnTo = useRef();
  function open(next) {
    if (!dialog) returnTo.current = document.activeElement;
    setDialog(next);
  }
  function close() {
    setDialog();
    returnTo.current.focus();
  }
  return { dialog, open, close, returnTo };
}

function Details({ session, cluster, fleet, scaling, relays, replays, repairedSinceSample, undoWarning }) {
  const now = useNow();
  const { dialog, open, close, returnTo } = useDialog();
  const shared = { session, fleet, onClose: close };
  const onOpen = (id) => open({ verb: "open", id });
  const onRepair = !session.readOnly && ((selection) => open({ verb: "replay", selection }));
  // The focus scrolls the new replay into view.
  const onStarted = () => (returnTo.current = document.getElementById("replays"));
  const verb = fleet.suspended ? "resume" : "suspend";
  return (
    <>
      <div class="heading">
        <h1><span class="muted">{fleet.namespace} / </span>{fleet.name} <State state={fleet.state} /></h1>
        {!session.readOnly && <button id={verb} onClick={() => open({ verb })}>{fleet.suspended ? "Resume…" : "Suspend…"}</button>}
      </div>
      <Problems fleet={fleet} now={now} />
      <Figures fleet={fleet} now={now} />
      {fleet.failed > 0 && <FailedEvents {...{ fleet, replays, cluster, repairedSinceSample, now, onOpen }} onReplay={onRepair} />}
      <LastHour fleet={fleet} decisions={scaling?.recent ?? []} now={now} />
      <div class="pair">
        <Scaling scaling={scaling} now={now} />
        <Relays section={relays} now={now} />
      </div>
      <Replays section={replays} now={now} />
      {fleet.table && <Identity fleet={fleet} />}
      {dialog && (dialog.verb === "replay" ? <ReplayDialog {...shared} {...dialog.selection} replays={replays} onStarted={onStarted} />
        : dialog.verb === "open" ? <EventDialog {...shared} id={dialog.id} now={now} onRepair={onRepair} />
        : <SuspendDialog {...shared} verb={dialog.verb} undoWarning={undoWarning} />)}
    </>
  );
}

// Problems begins with the cause of the fleet's state, which need not be a problem: the fleet may be publishing, or suspended.
// A problem's time is that of its condition, whose reason may have changed since.
function Problems({ fleet, now }) {
  const problems = fleet.problems ?? [];
  const cause = problems.find((problem) => problem.reason === fleet.reason) ?? fleet;
  if (fleet.state === "Publishing") return <p class="muted"><Message text={sentence(fleet.message)} /></p>;
  return (
    <section id="problems" class="card" aria-label="Problems">
      <ul>
        {[cause, ...problems.filter((problem) => problem !== cause)].map((problem) => (
          <li key={problem.reason}>
            <p>
              {problem !== cause && <State state={problem.state} />} <b>{problem.reason}:</b> <Message text={problem.message} />
              {problem.since && <span class="muted"> · {problem.condition && `condition ${problem.condition} unhealthy `}for {since(problem.since, now)}</span>}
            </p>
            <Advice text={problem.next} />
          </li>
        ))}
      </ul>
    </section>
  );
}

const Tile = ({ label, note, children }) => (
  <div class="tile"><dt class="muted">{label}</dt><dd><span class="figure">{children}</span>{note}</dd></div>
);

function Figures({ fleet, now }) {
  const sampled = <Sampled fleet={fleet} now={now} />;
  const blocked = fleet.blocked > 0 && <small class="over">{count(fleet.blocked, fleet.countLimit)} blocked, oldest unsent {duration(fleet.oldestUnsentSeconds)}</small>;
  return (
    <dl class="tiles">
      <Tile label="Backlog age / target" note={sampled}><Age fleet={fleet} /></Tile>
      <Tile label="Backlog" note={fleet.waiting == null ? <WhyNoBacklog fleet={fleet} /> : <>{blocked || <OldestUnsent fleet={fleet} />}{sampled}</>}><Backlog fleet={fleet} /></Tile>
      <Tile label="Events/s" note={fleet.eventsPerSecond != null && sampled}>{number(fleet.eventsPerSecond)}</Tile>
      <Tile label="Relays ready"><RelayCount fleet={fleet} /></Tile>
    </dl>
  );
}

const Identity = ({ fleet }) => (
  <Card id="identity" title="About this fleet">
    <Facts facts={{
      Table: <Text text={fleet.table} />, Database: <Text text={fleet.database} />, Topic: <Text text={fleet.topic} />, Delivery: fleet.delivery,
      ...(fleet.delivery === "ExactlyOnce" && { "Events in doubt": <span class={fleet.eventsInDoubt ? "over" : ""}>{count(fleet.eventsInDoubt)}</span> }),
      Ordering: { Key: "by key", Table: "whole table" }[fleet.ordering] ?? "any order", Version: fleet.version ?? UNKNOWN,
    }} />
  </Card>
);

function LastHour({ fleet, decisions, now }) {
  const marks = decisions.map((decision) => epoch(decision.time)).filter((time) => time > now - HOUR);
  const seconds = span(steps(fleet.history, () => 0, now), now);
  const chart = (title, pick, target) => <Chart title={title} steps={steps(fleet.history, pick, now)} now={now} seconds={seconds} marks={marks} target={target} />;
  const legend = <span class="legend muted"><i class="target" />Target<i class="mark" />Scaling decision</span>;
  return (
    <Card id="history" title="Last hour" action={fleet.history && legend}>
      {fleet.history ? (
        <div class="charts">
          {chart("Backlog age, s", age, fleet.targetSeconds)}
          {chart("Events per second", rate)}
          {chart("Ready relays", relays)}
        </div>
      ) : <p class="empty">The operator has recorded no history yet.</p>}
    </Card>
  );
}

function Scaling({ scaling, now }) {
  const columns = [
    { title: "When", class: "short", cell: (decision) => `${since(decision.time, now)} ago` },
    { title: "Relays", class: "short", cell: (decision) => `${decision.from} → ${decision.to}` },
    { title: "Why", cell: (decision) => <Text text={decision.reason} /> },
  ];
  return (
    <Card id="scaling" title="Scaling decisions">
      {scaling?.message && <details><summary>Latest: <Text text={scaling.reason} /></summary><p class="muted"><Message text={sentence(scaling.message)} /></p></details>}
      {scaling?.recent ? <Table label="Scaling decisions" columns={columns} rows={scaling.recent} keyOf={(decision) => decision.time + decision.to} />
        : <p class="empty">The number of relays has not changed.</p>}
    </Card>
  );
}

function Relays({ section, now }) {
  const columns = [
    { title: "Pod", class: "lead", cell: (pod) => pod.name },
    { title: "Ready", class: "short", cell: (pod) => (pod.ready ? "Yes" : <span class="over">No</span>) },
    { title: "Restarts", class: "number", cell: (pod) => pod.restarts },
    { title: "Node", cell: (pod) => pod.node },
    { title: "Age", class: "number", cell: (pod) => since(pod.createdAt, now) },
  ];
  return <Card id="relays" title="Relays"><Watched label="Relays" section={section} columns={columns} empty="No relay runs." /></Card>;
}
