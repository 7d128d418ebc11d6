import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { command, fullName } from "./format.js";
import { post } from "./server.js";
import { Failure, WithCode } from "./widgets.jsx";

// Dialog asks before an action, and shows its error. The browser traps the focus and closes it on Escape.
// Without confirm it only informs.
export function Dialog({ title, equivalent, confirm, canConfirm = true, whileBusy, actions, onConfirm, onClose, children }) {
  const dialog = useRef();
  const [{ isBusy, error }, setRequest] = useState({});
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
    <dialog ref={dialog} aria-labelledby="dialog-title" onClose={onClose} onCancel={(event) => isBusy && event.preventDefault()}>
      <form onSubmit={submit}>
        <h2 id="dialog-title">{title}</h2>
        {children}
        <div><small>The same in a terminal</small><pre>{equivalent}</pre></div>
        {isBusy && whileBusy && <p class="note" role="status">{whileBusy}</p>}
        <Failure error={error} />
        <div class="buttons">
          <button id="cancel" type="button" disabled={isBusy} onClick={close}>{confirm ? "Cancel" : "Close"}</button>
          {actions}
          {confirm && <button id="confirm" class="primary" disabled={isBusy || !canConfirm}>{confirm}</button>}
        </div>
      </form>
    </dialog>
  );
}

const TEXTS = {
  suspend: { label: "Suspend", effect: "Its relays stop. New events wait in the table until the fleet is resumed.", whileBusy: "Waiting until the relays have stopped…" },
  resume: { label: "Resume", effect: "Its relays start, and publish the events that have waited." },
};

export function SuspendDialog({ session, fleet, verb, undoWarning, onClose }) {
  const { label, effect, whileBusy } = TEXTS[verb];
  return (
    <Dialog title={`${label} ${fullName(fleet)}?`} equivalent={command(session, fleet, verb)} confirm={label} whileBusy={whileBusy} onClose={onClose}
      onConfirm={(close) => post(`fleets/${fullName(fleet)}/${verb}`, { uid: fleet.uid }).then(close)}>
      <p>{effect}</p>
      {undoWarning && <p id="undo-warning" class="note" role="status"><WithCode text={undoWarning} /></p>}
    </Dialog>
  );
}
