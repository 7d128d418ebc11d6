import { useContext, useLayoutEffect, useRef, useState } from "preact/hooks";
import { command, fullName } from "./format.js";
import { ConnectionError, post } from "./server.js";
import { Message, Text } from "./text.jsx";
import { Failure } from "./widgets.jsx";

// Dialog asks before an action, and shows its error. The browser traps the focus and closes it on Escape.
// Without confirm it only informs. It can be closed during a request, which may never be answered.
export function Dialog({ title, equivalent, confirm, canConfirm = true, whileBusy = "Waiting for an answer…", actions, onConfirm, onClose, children }) {
  const dialog = useRef();
  const [{ isBusy, error }, setRequest] = useState({});
  const connectionError = useContext(ConnectionError);
  useLayoutEffect(() => dialog.current.showModal(), []);
  // A control loses the focus when a request disables it, or when the next step removes it.
  useLayoutEffect(() => {
    const focused = document.activeElement;
    if (focused.disabled || !dialog.current.contains(focused)) dialog.current.querySelector("#cancel").focus();
  }, [isBusy, canConfirm]);
  const close = () => dialog.current?.close();
  async function submit(event) {
    event.preventDefault();
    setRequest({ isBusy: true });
    setRequest(await onConfirm(close).then(() => ({}), (failure) => ({ error: failure.message })));
  }
  return (
    <dialog ref={dialog} aria-labelledby="dialog-title" onClose={onClose}>
      <form onSubmit={submit}>
        <h2 id="dialog-title"><Text text={title} /></h2>
        {children}
        <div><small>The same in a terminal</small><pre>{equivalent}</pre></div>
        {isBusy && <p class="note" role="status">{!connectionError && whileBusy} The request may still take effect if you close this dialog.</p>}
        <Failure error={error ?? connectionError} />
        <div class="buttons">
          <button id="cancel" type="button" onClick={close}>{confirm && !isBusy ? "Cancel" : "Close"}</button>
          {actions}
          {confirm && <button id="confirm" class="primary" disabled={isBusy || !canConfirm}>{confirm}</button>}
        </div>
      </form>
    </dialog>
  );
}

const TEXTS = {
  suspend: { label: "Suspend", effect: "Its relays stop. New events wait in the table until the fleet is resumed." },
  resume: { label: "Resume", effect: "Its relays start, and publish the events that have waited." },
};

export function SuspendDialog({ session, fleet, verb, undoWarning, onClose }) {
  const { label, effect } = TEXTS[verb];
  // Until the fleet shows as suspended, the request may not even have arrived.
  const whileBusy = verb === "suspend" && fleet.suspended ? "Waiting until the relays have stopped…" : undefined;
  return (
    <Dialog title={`${label} ${fullName(fleet)}?`} equivalent={command(session, fleet, verb)} confirm={label} whileBusy={whileBusy} onClose={onClose}
      onConfirm={(close) => post(`fleets/${fullName(fleet)}/${verb}`, { uid: fleet.uid }).then(close)}>
      <p>{effect}</p>
      {undoWarning && <p id="undo-warning" class="note" role="status"><Message text={undoWarning} /></p>}
    </Dialog>
  );
}
