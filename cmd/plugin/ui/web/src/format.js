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

// sentence leaves the case of a leading name such as spec.suspend or kubectl alone.
export const sentence = (text) => text.replace(/^(?!kubectl )[a-z](?=[a-z]*[ ,:])/, (first) => first.toUpperCase()).replace(/[^.!?]$/, "$&.");

// HIDDEN matches a character that is invisible, passes for a space, or changes the direction of text.
export const HIDDEN = /((?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800])/u;

export const codePoint = (character) => `U+${character.codePointAt(0).toString(16).toUpperCase().padStart(4, "0")}`;

// labelled names the hidden characters of a text for an attribute or a title, which can hold no element.
export const labelled = (text = "") => text.replace(new RegExp(HIDDEN, "gu"), (character) => `<${codePoint(character)}>`);

// Besides the hidden characters, these mean something to printf or to the shell around it.
const ESCAPED_FOR_PRINTF = new RegExp(`${HIDDEN.source}|['%!\\\\]|^-`, "gu");

const octal = (character) => [...new TextEncoder().encode(character)].map((byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("");

// quote writes a word so that a shell reads exactly that word, and the user sees all of it. Hidden
// characters go through printf, because dash doesn't know $'…'. A shell drops the line breaks at
// the end of printf's output, so those follow in plain quotes.
export function quote(word) {
  if (/^[\w@%+:,./-]+$/.test(word)) return word;
  const [, text, lineBreaks] = word.match(/^(.*?)(\n*)$/s);
  if (!HIDDEN.test(text)) return `'${word.replaceAll("'", `'\\''`)}'`;
  return `"$(printf '${text.replace(ESCAPED_FOR_PRINTF, octal)}')"${lineBreaks && `'${lineBreaks}'`}`;
}

// command is for a POSIX shell.
export function command(session, fleet, verb, ...flags) {
  const context = session.context ? ["--context", session.context] : [];
  return ["kubectl", "relayfleet", ...verb.split(" "), fleet.name, ...flags, "--namespace", fleet.namespace, ...context, ...(session.flags ?? [])].map(quote).join(" ");
}
