import { count, duration, number, sentence, since } from "./format.js";
import { Message } from "./text.jsx";

const TONES = {
  Stalled: "bad", NotReady: "bad", Outage: "bad",
  Unknown: "warn", Behind: "warn", FailedEvents: "warn", Blocked: "warn", Warning: "warn",
  Publishing: "good",
};

export const State = ({ state }) => <span class={`badge ${TONES[state] ?? ""}`}>{state}</span>;

export const Age = ({ fleet }) => (
  <>
    <span class={fleet.ageSeconds > fleet.targetSeconds ? "over" : ""}>{duration(fleet.ageSeconds)}</span>
    <span class="muted"> / {duration(fleet.targetSeconds)}</span>
  </>
);

// Backlog is one number for the eligible and the blocked events: their count, or an estimate where counting has stopped.
export const Backlog = ({ fleet: { waiting, blocked = 0, estimated, countLimit } }) =>
  (estimated ? `≈ ${number(estimated)}` : count(waiting == null ? waiting : waiting + blocked, countLimit));

// OldestUnsent shows the age of events that the backlog leaves out. It has no warning colour,
// because they may be scheduled for later.
export const OldestUnsent = ({ fleet }) => fleet.showsOldestUnsent && (
  <small class="wrap"><span class="short">oldest unsent</span> <span class="short">{duration(fleet.oldestUnsentSeconds)}</span></small>
);

// Sampled gives the age of a number from the status, which can be ten minutes old.
export const Sampled = ({ fleet, now }) => fleet.sampledAt && <small>sampled {since(fleet.sampledAt, now)} ago</small>;

export const WhyNoBacklog = ({ fleet }) =>
  fleet.waiting == null && <small class="wrap">{fleet.suspended ? "not sampled while suspended" : "no current sample"}</small>;

export const RelayCount = ({ fleet: { readyRelays, desiredRelays, spareRelays } }) =>
  <>{readyRelays}<span class="muted"> / {number(desiredRelays)}{spareRelays > 0 && ` (${spareRelays} spare)`}</span></>;

export const Failure = ({ error }) => error && <p class="failure" role="alert"><Message text={sentence(error)} /></p>;

export const Advice = ({ text }) => text && <p class="advice"><b>What to do: </b><Message text={text} /></p>;

export const Facts = ({ facts, ...rest }) => (
  <dl class="facts" {...rest}>{Object.entries(facts).map(([label, value]) => <div><dt class="muted">{label}</dt><dd>{value}</dd></div>)}</dl>
);

export const Card = ({ id, title, action, children }) => (
  <section id={id} class="card" tabIndex={-1} aria-labelledby={`${id}-title`}>
    <div class="heading"><h2 id={`${id}-title`}>{title}</h2>{action}</div>
    {children}
  </section>
);

// Table becomes a list of labelled values on a small screen. A column is {title, cell, class}.
export const Table = ({ label, columns, rows, keyOf }) => (
  <table aria-label={label}>
    <thead><tr>{columns.map((column) => <th scope="col" class={column.class}>{column.title}</th>)}</tr></thead>
    <tbody>
      {rows.map((row) => (
        <tr key={keyOf(row)}>{columns.map((column) => <td class={column.class} data-label={column.title}>{column.cell(row)}</td>)}</tr>
      ))}
    </tbody>
  </table>
);

// Watched shows a list that has its own watch, and so its own error.
export const Watched = ({ section, empty, ...table }) => (
  <>
    <Failure error={section.error} />
    {section.items ? <Table rows={section.items} keyOf={(item) => item.name} {...table} />
      : !section.error && <p class="empty">{section.loaded ? empty : "Loading…"}</p>}
  </>
);
