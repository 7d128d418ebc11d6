import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Dialog } from "./dialog.jsx";
import { command, number, plural, sentence, since } from "./format.js";
import { post } from "./server.js";
import { Advice, Card, Failure, Watched } from "./widgets.jsx";

export function Replays({ section, now }) {
  const columns = [
    { title: "Replay", class: "lead name", cell: (replay) => <>{replay.name}<small>{since(replay.createdAt, now)} ago</small></> },
    { title: "Who", class: "lead", cell: (replay) => replay.requestedBy },
    { title: "Why", class: "lead", cell: (replay) => replay.why },
    { title: "Progress", class: "lead", cell: (replay) => <Progress {...replay} /> },
  ];
  return <Card id="replays" title="Replays and discards"><Watched label="Replays" section={section} columns={columns} empty="This fleet has no replay." /></Card>;
}

function Progress({ execute, discard, markFailed, done, stalled, reason, message, next, selected, replayed = 0, skipped, failedAgain }) {
  const [tone, label] = stalled ? ["bad", "Stalled"] : !execute ? ["", "Dry run"] : done ? ["good", "Complete"] : ["", reason];
  const verb = discard ? "discarded" : markFailed ? "marked FAILED" : "replayed";
  return (
    <>
      <span class={`badge ${tone}`}>{label}</span>{" "}
      {selected != null && (execute ? `${number(replayed)} of ${number(selected)} ${verb}` : `${number(selected)} selected`)}
      {skipped > 0 && `, ${number(skipped)} skipped`}
      {failedAgain > 0 && `, ${number(failedAgain)} failed again`}
      {!done && <small>{message}</small>}
      <Advice text={next} />
    </>
  );
}

// useDryRun deletes a dry run that was not executed when its dialog or its tab closes.
function useDryRun(fleet) {
  const [name, setName] = useState();
  const life = useRef({}).current;
  const act = (verb) => post(`replays/${fleet.namespace}/${life.pending}/${verb}`);
  function cancel() {
    life.isClosed = true;
    if (life.pending) act("cancel").catch(() => {}); // A dry run that remains is harmless, and stays in the list.
    life.pending = null;
  }
  useLayoutEffect(() => {
    addEventListener("pagehide", cancel);
    return () => {
      removeEventListener("pagehide", cancel);
      cancel();
    };
  }, []);
  async function start(request) {
    life.pending = await post(`fleets/${fleet.namespace}/${fleet.name}/dry-run`, { ...request, uid: fleet.uid });
    if (life.isClosed) cancel();
    else setName(life.pending);
  }
  async function execute() {
    await act("execute");
    life.pending = null;
  }
  return { name, start, execute };
}

// The plugin reads --id as CSV.
const csv = (value) => (/[",]/.test(value) ? `"${value.replaceAll('"', '""')}"` : value);

export function ReplayDialog({ session, fleet, pattern, id, discard, replays, onClose }) {
  const [reason, setReason] = useState("");
  const dryRun = useDryRun(fleet);
  const flags = ["--reason", reason || "REASON", ...(pattern ? ["--error", pattern] : []), ...(id ? ["--id", csv(id)] : [])];
  const [verb, label] = discard ? ["discard", "Discard"] : ["replay", "Replay"];
  const shared = { title: `${label} FAILED events of ${fleet.name}?`, onClose };
  const selection = (
    <p>
      {id ? <>Selects event <code>{id}</code></> : pattern ? <>Selects the events whose error is like <code>{pattern}</code></> : "Selects all FAILED events."}
      {discard && <small>A discarded event is never published, and the events that it blocks follow. It is kept in the table relayfleet_replay.</small>}
    </p>
  );
  if (!dryRun.name) {
    return (
      <Dialog {...shared} equivalent={command(session, fleet, verb, ...flags)} confirm="Start dry run" canConfirm={reason.trim() !== ""}
        onConfirm={() => dryRun.start({ reason, pattern, id, discard })}>
        {selection}
        <label>Reason, for the audit table<input name="reason" maxLength={500} autocomplete="off" value={reason} onInput={(event) => setReason(event.target.value)} /></label>
        <p class="muted">A dry run counts the events first, and changes none.</p>
      </Dialog>
    );
  }
  const replay = replays.items?.find(({ name }) => name === dryRun.name);
  // Without the time, the command would also replay what has failed since the dry run.
  const counted = replay ? ["--failed-before", replay.failedBefore, "--execute"] : [];
  const hasEvents = Boolean(replay?.done && replay.selected > 0);
  return (
    <Dialog {...shared} equivalent={command(session, fleet, verb, ...flags, ...counted)} canConfirm={hasEvents}
      confirm={hasEvents ? `${label} ${plural(replay.selected, "event")}` : label} onConfirm={(close) => dryRun.execute().then(close)}>
      {selection}
      <div class="note" role="status"><DryRunResult {...replay} /></div>
      <Failure error={replays.error} />
    </Dialog>
  );
}

function DryRunResult({ done, stalled, message, next, selected, limit, sample }) {
  if (stalled) return <><Failure error={message} /><Advice text={next} /></>;
  if (!done) return <>The dry run is counting…{message && <small>{sentence(message)}</small>}</>;
  return <><b>The dry run selects {plural(selected ?? 0, "event")}.</b>{selected >= limit && " That is the limit of one replay, so more events may match."}{sample && <small>For example {sample.join(", ")}</small>}</>;
}
