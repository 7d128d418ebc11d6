import { render } from "preact";
import { useEffect } from "preact/hooks";
import "uplot/dist/uPlot.min.css";
import "./style.css";
import { Link, useAddress } from "./address.jsx";
import { Fleet } from "./fleet.jsx";
import { labelled, sentence } from "./format.js";
import { Overview } from "./overview.jsx";
import { ConnectionError, useStream } from "./server.js";
import { Message, Text } from "./text.jsx";

function App() {
  const address = useAddress();
  return <Screen key={address.fleet ?? ""} address={address} />;
}

const CONNECTION_ERRORS = {
  lost: "the connection to kubectl relayfleet ui is lost: if it is paused, continue it, and if it has ended, start it again and open its new address",
  refused: "kubectl relayfleet ui no longer serves this page: if it was started again, open its new address, or else reload the page",
};

function Screen({ address }) {
  const { parts, connection } = useStream(address.fleet);
  const { session, cluster } = parts;
  const error = CONNECTION_ERRORS[connection] ?? cluster?.error;
  useEffect(() => {
    document.title = `${labelled(address.fleet ?? "Fleets")} · Relayfleet`;
  }, []);
  return (
    <ConnectionError.Provider value={CONNECTION_ERRORS[connection]}>
      <header>
        <Link to={{}} class="brand"><img src="icon.svg" alt="" width="22" height="22" />Relayfleet</Link>
        {session?.context && <span class="muted">Context <b><Text text={session.context} /></b></span>}
        {session?.readOnly && <span class="badge">Read-only</span>}
        {cluster?.loaded && <span class={`badge last ${error ? "bad" : "good"}`}>{error ? "Not live" : "Live"}</span>}
      </header>
      {error && <p class="banner" role="alert"><b>This page is not live.</b> <Message text={sentence(error)} />{connection !== "refused" && " The page retries by itself."}</p>}
      <main class={error ? "stale" : ""}>
        {session?.notes?.map((note) => <p class="note"><Message text={note} /></p>)}
        {!cluster?.loaded ? <p class="empty">Loading…</p>
          : address.fleet ? <Fleet address={address} parts={parts} />
          : <Overview filters={address} parts={parts} />}
      </main>
    </ConnectionError.Provider>
  );
}

render(<App />, document.getElementById("app"));
