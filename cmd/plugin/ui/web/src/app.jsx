import { render } from "preact";
import { useEffect } from "preact/hooks";
import "uplot/dist/uPlot.min.css";
import "./style.css";
import { Link, useAddress } from "./address.jsx";
import { Fleet } from "./fleet.jsx";
import { sentence } from "./format.js";
import { Overview } from "./overview.jsx";
import { useStream } from "./server.js";

function App() {
  const address = useAddress();
  return <Screen key={address.fleet ?? ""} address={address} />;
}

function Screen({ address }) {
  const { parts, isConnected } = useStream(address.fleet);
  const { session, cluster } = parts;
  const error = isConnected ? cluster?.error : "the connection to kubectl relayfleet ui is lost: if it has ended, start it again and open its new address";
  useEffect(() => {
    document.title = `${address.fleet ?? "Fleets"} · Relayfleet`;
  }, []);
  return (
    <>
      <header>
        <Link to={{}} class="brand"><img src="icon.svg" alt="" width="22" height="22" />Relayfleet</Link>
        {session?.context && <span class="muted">Context <b>{session.context}</b></span>}
        {session?.readOnly && <span class="badge">Read-only</span>}
        {cluster?.loaded && <span class={`badge last ${error ? "bad" : "good"}`}>{error ? "Not live" : "Live"}</span>}
      </header>
      {error && <p class="banner" role="alert"><b>This page is not live.</b> {sentence(error)} The page retries by itself.</p>}
      <main class={error ? "stale" : ""}>
        {session?.notes?.map((note) => <p class="note">{note}</p>)}
        {!cluster?.loaded ? <p class="empty">Loading…</p>
          : address.fleet ? <Fleet name={address.fleet} parts={parts} />
          : <Overview filters={address} parts={parts} />}
      </main>
    </>
  );
}

render(<App />, document.getElementById("app"));
