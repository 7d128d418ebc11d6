import { useState } from "preact/hooks";
import { changeAddress, Link } from "./address.jsx";
import { count, fullName, labelled, number, plural } from "./format.js";
import { useNow } from "./server.js";
import { Sparkline } from "./sparkline.jsx";
import { Message } from "./text.jsx";
import { Age, Backlog, OldestUnsent, RelayCount, Sampled, State, Table, WhyNoBacklog } from "./widgets.jsx";

const TOTALS = [
  { id: "not-ready", label: "Not ready", tone: "bad" },
  { id: "outage", label: "With an outage", tone: "bad" },
  { id: "behind", label: "Behind target", tone: "warn" },
  { id: "failed", label: "With FAILED events", tone: "warn" },
];

// Drawing 1,000 rows each second would make typing slow, and the worst fleets come first.
const FIRST_ROWS = 100;

export function Overview({ filters, parts }) {
  const { namespace, state, only, name = "" } = filters;
  const all = parts.order.map((key) => parts[key]);
  const inNamespace = all.filter((fleet) => !namespace || fleet.namespace === namespace);
  const matching = inNamespace.filter((fleet) =>
    (!state || fleet.state === state) && (!only || fleet.totals[only]) && fullName(fleet).includes(name.trim().toLowerCase()));
  const namespaces = [...new Set([...all.map((fleet) => fleet.namespace), namespace])].filter(Boolean).sort();
  return (
    <>
      <h1>Fleets</h1>
      <Totals fleets={inNamespace} only={only} />
      <section class="card" aria-label="Fleets">
        <div class="filters" role="search">
          <input type="search" name="name" aria-label="Name" placeholder="Filter by name" value={name}
            onInput={(event) => changeAddress({ name: event.target.value })} />
          <Filter name="namespace" label="Namespace" all="All namespaces" value={namespace} options={namespaces} />
          <Filter name="state" label="State" all="All states" value={state} options={parts.states} />
          <span class="muted last" role="status">{matching.length < all.length && `${number(matching.length)} of `}{plural(all.length, "fleet")}</span>
        </div>
        {matching.length > 0 ? <Fleets fleets={matching} filters={filters} />
          : all.length > 0 ? <p class="empty">No fleet matches. <Link to={{}}>Clear the filters</Link></p>
          : <p class="empty">There is no fleet yet. Each OutboxRelay that you apply appears here.</p>}
      </section>
    </>
  );
}

const Totals = ({ fleets, only }) => (
  <div class="tiles" role="group" aria-label="Totals, which filter the list">
    {TOTALS.map(({ id, label, tone }) => {
      const total = fleets.filter((fleet) => fleet.totals[id]).length;
      return (
        <button id={id} class="tile" aria-pressed={only === id} onClick={() => changeAddress({ only: only === id ? "" : id })}>
          <span class="muted">{label}</span>
          <span class={`figure ${total ? tone : ""}`}>{number(total)}</span>
        </button>
      );
    })}
  </div>
);

const Filter = ({ name, label, all, value = "", options }) => (
  <select name={name} aria-label={label} value={value} onChange={(event) => changeAddress({ [name]: event.target.value })}>
    <option value="">{all}</option>
    {options.map((option) => <option key={option} value={option}>{labelled(option)}</option>)}
  </select>
);

function Fleets({ fleets, filters }) {
  const now = useNow();
  const [showsAll, setShowsAll] = useState(false);
  const columns = [
    { title: "Fleet", class: "lead name", cell: (f) => <><Link to={{ fleet: fullName(f), ...filters }}>{f.name}</Link><small>{f.namespace}</small></> },
    { title: "State", class: "lead", cell: (f) => <><State state={f.state} />{f.state !== "Publishing" && <small class="clamp" title={labelled(f.message)}>{f.reason}: <Message text={f.message} /></small>}</> },
    { title: "Backlog age / target", class: "number", cell: (f) => <><Age fleet={f} /><Sampled fleet={f} now={now} /></> },
    { title: "Backlog", class: "number", cell: (f) => <><Backlog fleet={f} /><WhyNoBacklog fleet={f} />{f.blocked > 0 && <small class="over">{count(f.blocked, f.countLimit)} blocked</small>}<OldestUnsent fleet={f} /></> },
    { title: "FAILED", class: "number", cell: (f) => <span class={f.failed ? "over" : ""}>{count(f.failed, f.countLimit)}</span> },
    { title: "Events/s, last hour", class: "number double", cell: (f) => <>{number(f.eventsPerSecond)}<Sparkline history={f.history} now={now} /></> },
    { title: "Relays", class: "number", cell: (f) => <RelayCount fleet={f} /> },
  ];
  const shown = showsAll ? fleets : fleets.slice(0, FIRST_ROWS);
  return (
    <>
      <Table label="Fleets, worst first" columns={columns} rows={shown} keyOf={fullName} />
      {shown.length < fleets.length && <p class="empty"><button id="show-all" onClick={() => setShowsAll(true)}>Show all {number(fleets.length)}</button></p>}
    </>
  );
}
