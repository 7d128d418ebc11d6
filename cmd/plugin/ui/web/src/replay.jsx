import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Dialog } from "./dialog.jsx";
import { command, fullName, number, plural, sentence, since } from "./format.js";
import { post } from "./server.js";
import { Folded, Literal, Message, Text } from "./text.jsx";
import { Advice, Card, Failure, Watched } from "./widgets.jsx";

const kindOf = ({ discard, markFailed, republish }) => (discard ? "Discard" : markFailed ? "Mark FAILED" : republish ? "Republish" : "Replay");

export function Replays({ section, now }) {
  const columns = [
    { title: "Replay", class: "lead name", cell: (replay) => <>{replay.name}<small>{kindOf(replay)}, {since(replay.createdAt, now)} ago</small></> },
    { title: "Who", class: "lead who", cell: (replay) => <Text text={replay.requestedBy} /> },
    { title: "Why", class: "lead", cell: (replay) => <Folded text={replay.why} length={120} /> },
    { title: "Progress", class: "lead", cell: (replay) => <Progress {...replay} /> },
  ];
  return <Card id="replays" title="Replays and discards"><Watched label="Replays" section={section} columns={columns} empty="This fleet has no replay." /></Card>;
}

// badgeOf gives green only to a replay whose events are all known to be published.
function badgeOf({ execute, discard, markFailed, done, stalled, selected, replayed, skipped, failedAgain, pending }) {
  if (stalled) return ["bad", "Stalled"];
  if (!execute) return ["", "Dry run"];
  if (!done) return ["", "Started"];
  if (failedAgain > 0) return ["bad", "Failed again"];
  if (skipped > 0) return ["warn", "Events changed"];
  if (selected === 0) return ["", "No events"];
  if (pending > 0) return ["warn", "Requeued"];
  const hasRequeued = !discard && !markFailed && replayed > 0;
  if (hasRequeued && pending == null) return ["", "Requeued"];
  return [markFailed ? "" : "good", "Complete"];
}

function Progress(replay) {
  const { execute, discard, markFailed, done, message, next, selected, replayed = 0, skipped, failedAgain, pending } = replay;
  const [tone, label] = badgeOf(replay);
  const verb = discard ? "discarded" : markFailed ? "marked FAILED" : "replayed";
  return (
    <>
      <span class={`badge ${tone}`}>{label}</span>{" "}
      {selected != null && (execute ? `${number(replayed)} of ${number(selected)} ${verb}` : `${number(selected)} selected`)}
      {skipped > 0 && `, ${number(skipped)} skipped because ${skipped === 1 ? "it" : "they"} had changed`}
      {failedAgain > 0 && `, ${number(failedAgain)} failed again`}
      {pending > 0 && `, ${number(pending)} not published yet`}
      {!done ? <small><Message text={message} /></small>
        : !execute ? <small>It changes no event, and stays until its OutboxReplay is deleted.</small>
        : pending > 0 && <small>Counted when the replay ended.</small>}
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
    if (life.pending && !life.isConfirmed) act("cancel").catch(() => {}); // A dry run that remains is harmless, and stays in the list.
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
    life.pending = await post(`fleets/${fullName(fleet)}/dry-run`, { ...request, uid: fleet.uid });
    if (life.isClosed) cancel();
    else setName(life.pending);
  }
  async function execute() {
    // The dialog may close before the answer, and must not delete a replay that the user has confirmed.
    life.isConfirmed = true;
    await act("execute").catch((error) => {
      life.isConfirmed = false;
      throw error;
    });
  }
  return { name, start, execute };
}

// The plugin reads --id as CSV.
const csv = (value) => (/[",\r\n]/.test(value) ? `"${value.replaceAll('"', '""')}"` : value);

export function ReplayDialog({ session, fleet, pattern, ids, discard, replays, onStarted, onClose }) {
  const [reason, setReason] = useState("");
  const dryRun = useDryRun(fleet);
  const wasListed = useRef(false);
  const flags = ["--reason", reason || "REASON", ...(pattern ? ["--error", pattern] : []), ...(ids ? ["--id", ids.map(csv).join(",")] : [])];
  const [verb, label] = discard ? ["discard", "Discard"] : ["replay", "Replay"];
  const shared = { title: `${label} FAILED events of ${fullName(fleet)}?`, onClose };
  const selection = (
    <p>
      {ids ? <>Selects {ids.length === 1 ? "event" : "events"} <Literal text={ids.join(", ")} /></>
        : pattern ? <>Selects the events whose error is like <Literal text={pattern} /></>
        : "Selects all FAILED events."}
      {discard && <small>A discarded event is never published, and the events that it blocks follow. It is kept in the table relayfleet_replay.</small>}
    </p>
  );
  if (!dryRun.name) {
    return (
      <Dialog {...shared} equivalent={command(session, fleet, verb, ...flags)} confirm="Start dry run" canConfirm={reason.trim() !== ""}
        onConfirm={() => dryRun.start({ reason, pattern, ids, discard })}>
        {selection}
        <label>Reason, for the audit table<input name="reason" maxLength={500} autocomplete="off" value={reason} onInput={(event) => setReason(event.target.value)} /></label>
        <p class="muted">A dry run counts the events first, and changes none.</p>
      </Dialog>
    );
  }
  const replay = replays.items?.find(({ name }) => name === dryRun.name);
  if (replay) wasListed.current = true;
  const isDeleted = wasListed.current && replays.loaded && !replay;
  // Without the time, the command would also replay what has failed since the dry run.
  const counted = replay ? ["--failed-before", replay.failedBefore, "--execute"] : [];
  const hasEvents = Boolean(replay?.done && replay.selected > 0);
  return (
    <Dialog {...shared} equivalent={command(session, fleet, verb, ...flags, ...counted)} canConfirm={hasEvents}
      confirm={hasEvents ? `${label} ${plural(replay.selected, "event")}` : label} onConfirm={(close) => dryRun.execute().then(onStarted).then(close)}>
      {selection}
      <div class="note" role="status">{isDeleted ? "The dry run was deleted. Cancel, and start a new one." : <DryRunResult {...replay} />}</div>
      <Failure error={replays.error} />
    </Dialog>
  );
}

function DryRunResult({ done, stalled, message, next, selected, limit, sample }) {
  if (stalled) return <><Failure error={message} /><Advice text={next} /></>;
  if (!done) return <>The dry run is counting…{message && <small><Message text={sentence(message)} /></small>}</>;
  return <><b>The dry run selects {plural(selected ?? 0, "event")}.</b>{selected >= limit && " That is the limit of one replay, so more events may match."}{sample && <small>For example <Text text={sample.join(", ")} /></small>}</>;
}
