import { useEffect, useState } from "preact/hooks";
import { EventLinks } from "./event.jsx";
import { count, duration, fullName, labelled, number, since, UNKNOWN } from "./format.js";
import { get } from "./server.js";
import { Literal } from "./text.jsx";
import { Card, Failure, Sampled, Table } from "./widgets.jsx";

// Each request runs a command in a relay, so it is repeated only this often, and only in view.
const REFRESH_MS = 30_000;

// whenInView calls back once the card can be seen, and returns a function that cancels the wait. A
// browser reports no intersections while its tab is hidden.
function whenInView(callback) {
  const observer = new IntersectionObserver((entries) => entries.some((entry) => entry.isIntersecting) && callback());
  observer.observe(document.getElementById("failed"));
  return () => observer.disconnect();
}

// useFailedEvents also asks at once after a change that probably alters the answer.
function useFailedEvents(fleet, replays, cluster) {
  const repairs = replays.loaded || replays.error ? (replays.items ?? []).filter(({ execute, done }) => execute && done).length : null;
  const [result, setResult] = useState();
  const [attempt, setAttempt] = useState(0);
  useEffect(() => {
    if (repairs === null) return setResult();
    let isCurrent = true, timer, stopWaiting;
    get(`fleets/${fullName(fleet)}/failed`)
      .catch((error) => ({ error: error.message }))
      .then((answer) => {
        if (!isCurrent) return;
        setResult({ ...answer, readAt: Math.ceil(Date.now() / 1000) });
        timer = setTimeout(() => (stopWaiting = whenInView(() => setAttempt(attempt + 1))), REFRESH_MS);
      });
    return () => {
      isCurrent = false;
      clearTimeout(timer);
      stopWaiting?.();
    };
  }, [fleet.failed, fleet.blocked > 0, fleet.suspended, fleet.readyRelays > 0, !cluster.error, repairs, attempt]);
  return [result, () => { setResult(); setAttempt(attempt + 1); }];
}

export function FailedEvents({ fleet, replays, cluster, repairedSinceSample, now, onOpen, onReplay }) {
  const [result, refresh] = useFailedEvents(fleet, replays, cluster);
  const blockers = blockersOf(fleet, result, repairedSinceSample);
  const actions = (
    <span class="buttons">
      <form class="buttons" onSubmit={(event) => { event.preventDefault(); onOpen(new FormData(event.target).get("event").trim()); }}>
        <input name="event" aria-label="Id of a FAILED event" placeholder="Id" size="8" required pattern=".*\S.*" autocomplete="off" /><button id="open">Open</button>
      </form>
      <button id="refresh" onClick={refresh}>Refresh</button>
      {onReplay && <button id="replay-all" onClick={() => onReplay({})}>Replay all…</button>}
    </span>
  );
  return (
    <Card id="failed" title={<Total fleet={fleet} result={result} repairedSinceSample={repairedSinceSample} now={now} />} action={actions}>
      {blockers.length > 0 && <p id="blocked-by">The blocked events wait behind FAILED <EventLinks ids={blockers} onOpen={onOpen} />. <Sampled fleet={fleet} now={now} /></p>}
      {!result ? <p class="empty">Asking a relay…</p>
        : result.error ? <Failure error={result.error} />
        : result.groups ? <Groups {...result} now={now} onOpen={onOpen} onReplay={onReplay} />
        : <p class="empty">No event is FAILED.</p>}
    </Card>
  );
}

// blockersOf returns the events that the status names as blocking others, without those that may
// have been repaired since it was sampled.
function blockersOf(fleet, result, repairedSinceSample) {
  const listed = new Set(result?.groups?.flatMap((group) => group.ids));
  const isListComplete = result && !result.error && !result.onlyOldest;
  return (fleet.blockedBy ?? []).filter((id) => listed.has(id) || !(isListComplete || repairedSinceSample));
}

// Total counts the card's own rows. The status, which can be older, serves where they are missing
// or incomplete, unless a repair has outdated it. A suspended fleet takes no new sample.
function Total({ fleet, result, repairedSinceSample, now }) {
  const listed = (result?.groups ?? []).reduce((sum, group) => sum + group.count, 0);
  const hasNoList = !result || result.error;
  if (hasNoList && repairedSinceSample) return <>FAILED events: {UNKNOWN} <small>not counted since the last replay or discard</small></>;
  const needsStatus = hasNoList || (result.onlyOldest && fleet.failed > listed && !repairedSinceSample);
  if (needsStatus) return <>FAILED events: <span class="over">{count(fleet.failed, fleet.countLimit)}</span> <Sampled fleet={fleet} now={now} /></>;
  return <>FAILED events: <span class="over">{count(listed, result.onlyOldest)}</span> <small>listed {duration(Math.max(0, now - result.readAt))} ago</small></>;
}

const FIRST_IDS = 3;

function GroupIds({ ids, onOpen }) {
  const [showsAll, setShowsAll] = useState(false);
  return (
    <small>
      {ids.length === 1 ? "Id" : "Ids"} <EventLinks ids={showsAll ? ids : ids.slice(0, FIRST_IDS)} onOpen={onOpen} />
      {ids.length > FIRST_IDS && <> <button class="link fold" onClick={() => setShowsAll(!showsAll)}>{showsAll ? "Show fewer" : `and ${number(ids.length - FIRST_IDS)} more`}</button></>}
    </small>
  );
}

// No pattern matches a missing error, so such events are selected by id, this many at a time.
const MAX_REPLAYED_IDS = 100;

function Groups({ groups, onlyOldest, now, onOpen, onReplay }) {
  const replay = ({ pattern, ids }) => (
    <button aria-label={`Replay the events that failed with ${labelled(pattern) || "no recorded error"}`}
      onClick={() => onReplay(pattern ? { pattern } : { ids: ids.slice(0, MAX_REPLAYED_IDS) })}>
      {pattern || ids.length <= MAX_REPLAYED_IDS ? "Replay…" : `Replay ${MAX_REPLAYED_IDS}…`}
    </button>
  );
  const columns = [
    { title: "Error", class: "lead", cell: (group) => <><Literal text={group.error || "No error is recorded"} /><GroupIds ids={group.ids} onOpen={onOpen} /></> },
    { title: "Events", class: "number", cell: (group) => number(group.count) },
    { title: "Blocked by them", class: "number", cell: (group) => number(group.blocked) },
    { title: "Newest", class: "number", cell: (group) => (group.newest ? `${since(group.newest, now)} ago` : UNKNOWN) },
    ...(onReplay ? [{ title: "Action", class: "number", cell: replay }] : []),
  ];
  return (
    <>
      {onlyOldest && <p class="muted">Only the oldest {number(onlyOldest)} events are grouped. A replay also selects newer events with the same error.</p>}
      <Table label="FAILED events by error" columns={columns} rows={groups} keyOf={(group) => group.error} />
    </>
  );
}
