// Text that the page didn't write goes through one of these components, which label its hidden
// characters, so that it can't reverse or conceal what stands beside it.
import { useState } from "preact/hooks";
import { codePoint, HIDDEN } from "./format.js";

const NAMES = { " ": "space", "\t": "tab", "\n": "line break" };

const marked = (text, pattern) => text.split(pattern).map((part, i) => (i % 2 ? <mark>{NAMES[part] ?? codePoint(part)}</mark> : part));

// Text shows a name or a sentence. The element bdi keeps right-to-left letters from moving their neighbours.
export const Text = ({ text = "" }) => <bdi dir="ltr">{marked(text, HIDDEN)}</bdi>;

// Our messages put the user's values in double quotes, and backticks in those must not make a command.
const QUOTED_OR_CODE = /("(?:[^"\\]|\\.)*"|`[^`]+`)/;

// Message shows a message of the operator or the plugin, with `code` as code.
export const Message = ({ text = "" }) =>
  text.split(QUOTED_OR_CODE).map((part, i) =>
    (i % 2 && part.startsWith("`") ? <code class="command">{marked(part.slice(1, -1), HIDDEN)}</code> : <Text text={part.replaceAll("\n", " ")} />));

// Folded shows the first characters of a long text, and the rest on request.
export function Folded({ text = "", length, show = (shown) => <Text text={shown} /> }) {
  const [isWhole, setIsWhole] = useState(false);
  const characters = [...text];
  const isLong = characters.length > length;
  return (
    <>
      {show(isLong && !isWhole ? `${characters.slice(0, length).join("")}…` : text)}
      {isLong && <> <button type="button" class="link fold" onClick={() => setIsWhole(!isWhole)}>{isWhole ? "Show less" : "Show all"}</button></>}
    </>
  );
}

// In a value, spaces matter too. Only a single space between two other characters is left alone.
const HIDDEN_IN_VALUE = new RegExp(`(${HIDDEN.source.slice(1, -1)}|(?<![^ ]) | (?![^ ]))`, "u");

// Literal shows a value from the user's table.
export const Literal = ({ text }) => <Folded text={text} length={300} show={(shown) => <code>{marked(shown, HIDDEN_IN_VALUE)}</code>} />;
