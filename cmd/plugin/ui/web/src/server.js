import { createContext } from "preact";
import { useEffect, useState } from "preact/hooks";

// The command sends a message every second. This much silence means that it is frozen or cut off.
const SILENCE_MS = 15_000;

// ConnectionError says why the command cannot be reached, and is undefined while it can.
export const ConnectionError = createContext();

// useStream follows the parts of a screen; see cmd/plugin/ui/stream.go. The connection is "open",
// "lost" while the page retries, or "refused", after which a browser does not retry.
export function useStream(fleet) {
  const [parts, setParts] = useState({});
  const [connection, setConnection] = useState("open");
  useEffect(() => {
    let source, received, silence;
    function disconnect() {
      clearTimeout(silence);
      source?.close();
    }
    function expectMessage() {
      clearTimeout(silence);
      silence = setTimeout(() => {
        setConnection("lost");
        connect();
      }, SILENCE_MS);
    }
    function connect() {
      disconnect();
      expectMessage();
      source = new EventSource(fleet ? `api/stream?${new URLSearchParams({ fleet })}` : "api/stream");
      source.onopen = () => (received = {});
      source.onerror = () => {
        const isRefused = source.readyState === EventSource.CLOSED;
        if (isRefused) disconnect();
        setConnection(isRefused ? "refused" : "lost");
      };
      source.onmessage = ({ data }) => {
        expectMessage();
        if (data === "{}") return;
        received = { ...received, ...JSON.parse(data) };
        setParts(received);
        setConnection("open");
      };
    }
    // A browser allows six connections to a server, so a hidden tab gives up its own.
    const followVisibility = () => (document.hidden ? disconnect() : connect());
    followVisibility();
    document.addEventListener("visibilitychange", followVisibility);
    return () => {
      document.removeEventListener("visibilitychange", followVisibility);
      disconnect();
    };
  }, [fleet]);
  return { parts, connection };
}

export async function get(path, options) {
  const response = await fetch(`api/${path}`, options).catch(() => {
    throw new Error("kubectl relayfleet ui does not answer");
  });
  if (!response.ok) throw new Error((await response.text()).trim());
  return response.json();
}

// keepalive lets a closing tab delete its dry run.
export const post = (path, body = {}) =>
  get(path, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body), keepalive: true });

// useNow is the time in seconds. It moves charts and ages while no data changes.
export function useNow() {
  const [, setTick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTick((tick) => tick + 1), 10_000);
    return () => clearInterval(timer);
  }, []);
  return Math.ceil(Date.now() / 1000);
}
