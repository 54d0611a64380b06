// Operations on a selection of deliveries: form, preview, progress.
import { useContext, useState } from "preact/hooks";
import { paths, post } from "./api.js";
import { useCall } from "./live.js";
import { describe } from "./selection.js";
import { Bar, Choice, Cluster, Dialog, DialogButtons, Field, Problem, ReasonField, Result, State, Text, Time, html, number, openDeliveries, plural, useAction, useRole } from "./ui.js";

/** Button, and what the operation does with the matching deliveries. */
export const OPERATIONS = {
  retry: ["Retry", "Deferred deliveries are attempted now. Held and scheduled ones are not."],
  hold: ["Hold", "Deliveries are not attempted until they are released."],
  release: ["Release", "Held deliveries are attempted again."],
  move: ["Move", "Deliveries continue in another zone, from its addresses."],
  prioritize: ["Prioritize", "Deliveries get another priority in the queue."],
  bounce: ["Bounce", "Deliveries end, and their senders get a notification."],
  cancel: ["Cancel", "Deliveries end. Their senders get no notification, unless you choose it."],
};

/** Operations that can apply to all deliveries. */
const WITHOUT_FILTER = ["retry", "release"];

const ENDED = ["done", "stopped", "failed"];

export function OperationButtons({ selection, onDone, children }) {
  const [kind, setKind] = useState();
  const allowed = useRole("OPERATE");
  const empty = Object.keys(selection).length === 0;
  if (!allowed) {
    return null;
  }
  return html`
    <div class="toolbar" role="group" aria-label="Operations on all matching deliveries">
      <span class="muted">All matching deliveries:</span>
      ${Object.entries(OPERATIONS).map(
        ([name, [text]]) => html`
          <button type="button" disabled=${empty && !WITHOUT_FILTER.includes(name)} onClick=${() => setKind(name)}>${text}</button>
        `,
      )}
      ${empty && html`<span class="muted">The other operations need a filter.</span>`} ${children}
    </div>
    ${kind &&
    html`<${OperationDialog}
      kind=${kind}
      selection=${selection}
      onClose=${() => {
        setKind(undefined);
        onDone?.();
      }}
    />`}
  `;
}

/** Button for one operation on the deliveries of a selection. */
export function OperationButton({ kind, text, selection, onDone }) {
  const [open, setOpen] = useState(false);
  const allowed = useRole("OPERATE");
  const close = () => {
    setOpen(false);
    onDone?.();
  };
  return (
    allowed &&
    html`
      <button type="button" onClick=${() => setOpen(true)}>${text}</button>
      ${open && html`<${OperationDialog} kind=${kind} selection=${selection} onClose=${close} />`}
    `
  );
}

/** Returns the first zone that the selection does not name. */
const otherZone = (zones, { zones: selected = [] }) => zones.find((zone) => !selected.includes(zone.name))?.name ?? "";

/** Dialog that creates an operation, shows what it will change, and runs it after a confirmation. */
export function OperationDialog({ kind, selection, onClose }) {
  const { zones } = useContext(Cluster);
  const [text, explanation] = OPERATIONS[kind];
  const [operation, setOperation] = useState();
  const [fields, setFields] = useState({ reason: "", text: "", notify: false, priority: "low", zone: otherZone(zones, selection) });
  const { running, error, run } = useAction();
  const change = (name) => (value) => setFields((last) => ({ ...last, [name]: value }));
  const submit = async () => {
    const request = { operation: kind, selection, reason: fields.reason };
    if (kind === "move") {
      request.zone = fields.zone;
    } else if (kind === "prioritize") {
      request.priority = fields.priority;
    } else if (kind === "bounce") {
      request.text = fields.text;
    } else if (kind === "cancel") {
      request.notify = fields.notify;
    }
    setOperation(await run(() => post(paths.operations(), request)));
  };
  if (operation) {
    return html`<${OperationProgress} id=${operation.id} title=${text} onClose=${onClose} />`;
  }
  return html`
    <${Dialog} title=${`${text} deliveries`} onClose=${onClose} onSubmit=${submit}>
      <p>${explanation}</p>
      <${Conditions} selection=${selection} />
      ${kind === "move" &&
      html`<${Choice} label="New zone" value=${fields.zone} options=${zones.map((zone) => zone.name)} onChange=${change("zone")} />`}
      ${kind === "prioritize" &&
      html`<${Choice} label="New priority" value=${fields.priority} options=${["high", "normal", "low"]} onChange=${change("priority")} />`}
      ${kind === "bounce" &&
      html`<${Field} label="Text for the senders" value=${fields.text} onInput=${change("text")} required maxlength="500" />`}
      ${kind === "cancel" &&
      html`
        <label class="check">
          <input type="checkbox" checked=${fields.notify} onChange=${(event) => change("notify")(event.currentTarget.checked)} />
          Notify the senders
        </label>
      `}
      <${ReasonField} value=${fields.reason} onInput=${change("reason")} />
      <${Problem} error=${error} />
      <${DialogButtons} submit="Preview" disabled=${running} onClose=${onClose} />
    <//>
  `;
}

export function Conditions({ selection }) {
  const conditions = describe(selection);
  return html`
    <p class="filters">
      ${conditions.length === 0 && "All deliveries"}
      ${conditions.map(([label, value]) => html`<span class="chip">${label} <b><${Text} value=${value} /></b></span>`)}
    </p>
  `;
}

function OperationProgress({ id, title, onClose }) {
  const call = useCall(paths.operation(id), true);
  const { running, error, run } = useAction();
  const act = (path) => async () => {
    await run(() => post(path));
    call.reload();
  };
  const state = call.data?.state;
  const open = state && !ENDED.includes(state);
  // Without a confirmation, the operation must not wait for 15 minutes.
  const close = () => {
    if (state === "counting" || state === "ready") {
      post(paths.stopOperation(id)).catch(() => {});
    }
    onClose();
  };
  return html`
    <${Dialog} title=${`${title} deliveries`} onClose=${close} onSubmit=${act(paths.runOperation(id))} wide>
      <${Result} call=${call}>${(data) => html`<${OperationDetails} operation=${data} />`}<//>
      <${Problem} error=${error} />
      <footer>
        ${state === "running" && html`<span class="muted">The operation continues if you close this window.</span>`}
        ${state === "running" && html`<button type="button" disabled=${running} onClick=${act(paths.stopOperation(id))}>Stop</button>`}
        <button type="button" class="quiet" onClick=${close}>${open && state !== "running" ? "Back" : "Close"}</button>
        ${(state === "ready" || state === "counting") &&
        html`
          <button class="primary ${["cancel", "bounce"].includes(call.data.request.operation) ? "destructive" : ""}" disabled=${running || state !== "ready" || !call.data.matching}>
            ${title} ${state === "ready" ? plural(call.data.matching, "delivery", "deliveries") : ""}
          </button>
        `}
      </footer>
    <//>
  `;
}

/** Preview or progress of an operation. */
export function OperationDetails({ operation }) {
  const counting = operation.state === "counting";
  return html`
    <${Conditions} selection=${operation.request.selection} />
    <p role="status">
      <${State} value=${operation.state} /> <b>${plural(operation.matching, "delivery matches", "deliveries match")}</b>${counting && " so far"}.
      ${operation.changed > 0 && ` ${number(operation.changed)} changed.`} ${operation.unchanged > 0 && ` ${number(operation.unchanged)} had ended or no longer matched.`}
    </p>
    ${(counting || operation.state === "running") && html`<${Bar} value=${operation.checked} max=${operation.total} tone="good" />`}
    ${operation.active > 0 &&
    !ENDED.includes(operation.state) &&
    html`<p>${plural(operation.active, "delivery is", "deliveries are")} being attempted now. They change after the attempt, unless it succeeds.</p>`}
    ${operation.delivered > 0 && html`<p class="notice warn">${plural(operation.delivered, "delivery", "deliveries")} of this selection arrived already.</p>`}
    ${operation.notice && html`<p class="notice warn"><${Text} value=${operation.notice} /></p>`}
    ${operation.error && html`<p class="notice bad"><${Text} value=${operation.error} /></p>`}
    <${Counts} title="Domains" rows=${operation.domains} /> <${Counts} title="Zones" rows=${operation.zones} />
    ${operation.endedMillis > 0 && html`<p class="muted">Ended <${Time} at=${operation.endedMillis} /></p>`}
  `;
}

function Counts({ title, rows }) {
  const most = Math.max(...rows.map(openDeliveries));
  return (
    rows.length > 0 &&
    html`
      <table class="counts">
        <caption>${title}</caption>
        <tbody>
          ${rows.map(
            (row) => html`
              <tr><th><${Text} value=${row.name} /></th><td class="number">${number(openDeliveries(row))}</td><td><${Bar} value=${openDeliveries(row)} max=${most} /></td></tr>
            `,
          )}
        </tbody>
      </table>
    `
  );
}
