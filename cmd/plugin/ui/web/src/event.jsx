import { useEffect, useState } from "preact/hooks";
import { Dialog } from "./dialog.jsx";
import { command, count, fullName, labelled, number, quote, since, UNKNOWN } from "./format.js";
import { get } from "./server.js";
import { Literal, Text } from "./text.jsx";
import { Facts, Failure } from "./widgets.jsx";

// EventLinks open FAILED events by their ids.
export const EventLinks = ({ ids, onOpen }) =>
  ids.map((id, i) => <>{i > 0 && ", "}<button class="link" aria-label={`Open event ${labelled(id)}`} onClick={() => onOpen(id)}><Text text={id} /></button></>);

// EventDialog shows one FAILED event without its payload. onRepair is absent on a read-only page.
export function EventDialog({ session, fleet, id, now, onRepair, onClose }) {
  const [{ event, error }, setAnswer] = useState({});
  useEffect(() => {
    get(`fleets/${fullName(fleet)}/event?${new URLSearchParams({ id })}`)
      .then((event) => setAnswer({ event }), (failure) => setAnswer({ error: failure.message }));
  }, [id]);
  const actions = onRepair && event && (
    <>
      <button id="discard-event" type="button" onClick={() => onRepair({ ids: [id], discard: true })}>Discard…</button>
      <button id="replay-event" type="button" class="primary" onClick={() => onRepair({ ids: [id] })}>Replay…</button>
    </>
  );
  // An id that begins with a dash would be read as a flag.
  const equivalent = id.startsWith("-") ? `${command(session, fleet, "failed show")} -- ${quote(id)}` : command(session, fleet, "failed show", id);
  return (
    <Dialog title={`FAILED event ${id}`} equivalent={equivalent} actions={actions} onClose={onClose}>
      {event ? <Facts facts={factsOf(event, fleet, now)} /> : !error && <p class="empty">Asking a relay…</p>}
      <Failure error={error} />
    </Dialog>
  );
}

const literal = (text) => (text == null ? UNKNOWN : text === "" ? <mark>empty</mark> : <Literal text={text} />);

const factsOf = (event, fleet, now) => ({
  Error: <Literal text={event.error || "No error is recorded"} />,
  "Events waiting behind it": count(event.blocked, fleet.countLimit),
  Attempts: number(event.attempts),
  Failed: event.failedAt ? `${since(event.failedAt, now)} ago` : UNKNOWN,
  Key: literal(event.key),
  Topic: literal(event.topic ?? fleet.topic),
  "Event id": literal(event.event),
  "Payload bytes": number(event.payloadBytes),
});
