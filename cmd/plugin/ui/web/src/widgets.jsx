import { useState } from "preact/hooks";
import { count, duration, number, sentence, since } from "./format.js";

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

// Sampled gives the age of a number from the status, which can be ten minutes old.
export const Sampled = ({ fleet, now }) => fleet.sampledAt && <small>sampled {since(fleet.sampledAt, now)} ago</small>;

export const WhyNoBacklog = ({ fleet }) =>
  fleet.waiting == null && <small class="wrap">{fleet.suspended ? "not sampled while suspended" : "no current sample"}</small>;

export const RelayCount = ({ fleet: { readyRelays, desiredRelays, spareRelays } }) =>
  <>{readyRelays}<span class="muted"> / {number(desiredRelays)}{spareRelays > 0 && ` (${spareRelays} spare)`}</span></>;

export const Failure = ({ error }) => error && <p class="failure" role="alert"><WithCode text={sentence(error)} /></p>;

// WithCode shows `code` as code. Everything stays text.
export const WithCode = ({ text }) => text.split("`").map((part, i) => (i % 2 ? <code>{part}</code> : part));

// These characters are invisible, or change the direction of text. A single space between two
// other characters is left alone.
const HIDDEN = /((?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}]|(?<![^ ]) | (?![^ ]))/u;
const NAMES = { " ": "space", "\t": "tab", "\n": "line break" };
const nameOf = (character) => NAMES[character] ?? `U+${character.codePointAt(0).toString(16).toUpperCase().padStart(4, "0")}`;

const SHORT_TEXT = 300;

// Literal shows a value from the user's table with its hidden characters, and folds a long one.
export function Literal({ text }) {
  const [isWhole, setIsWhole] = useState(false);
  const characters = [...text];
  const isLong = characters.length > SHORT_TEXT;
  const shown = isLong && !isWhole ? `${characters.slice(0, SHORT_TEXT).join("")}…` : text;
  return (
    <>
      <code>{shown.split(HIDDEN).map((part, i) => (i % 2 ? <mark>{nameOf(part)}</mark> : part))}</code>
      {isLong && <> <button type="button" class="link fold" onClick={() => setIsWhole(!isWhole)}>{isWhole ? "Show less" : "Show all"}</button></>}
    </>
  );
}

export const Advice = ({ text }) => text && <p class="advice"><b>What to do: </b><WithCode text={text} /></p>;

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
