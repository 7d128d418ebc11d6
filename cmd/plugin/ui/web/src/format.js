export const UNKNOWN = "–";

const numbers = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });

export const number = (value) => (value == null ? UNKNOWN : numbers.format(value >= 100 ? Math.round(value) : value));

// A count that has reached its limit is a lower bound.
export const count = (value, limit) => number(value) + (limit && value >= limit ? "+" : "");

export const fullName = (fleet) => `${fleet.namespace}/${fleet.name}`;

export const plural = (value, noun) => `${number(value)} ${noun}${value === 1 ? "" : "s"}`;

export function duration(seconds) {
  if (seconds == null) return UNKNOWN;
  if (seconds < 120) return `${number(seconds)} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172800) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} d`;
}

export const epoch = (time) => Date.parse(time) / 1000;

export const since = (time, now) => duration(Math.max(0, Math.round(now - epoch(time))));

export const clock = (seconds) => new Date(seconds * 1000).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });

// sentence leaves the case of a leading name such as spec.suspend alone.
export const sentence = (text) => text.replace(/^[a-z](?=[a-z]*[ ,:])/, (first) => first.toUpperCase()).replace(/[^.!?]$/, "$&.");

const quote = (word) => (/^[\w@%+:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

// command is for a POSIX shell.
export function command(session, fleet, verb, ...flags) {
  const context = session.context ? ["--context", session.context] : [];
  return ["kubectl", "relayfleet", ...verb.split(" "), fleet.name, ...flags, "--namespace", fleet.namespace, ...context, ...(session.flags ?? [])].map(quote).join(" ");
}
