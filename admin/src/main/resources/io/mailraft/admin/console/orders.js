// Orders on a selection of deliveries: form, preview, progress.
import { useContext, useState } from "preact/hooks";
import { paths, post } from "./api.js";
import { useCall } from "./live.js";
import { describe } from "./selection.js";
import { Bar, Choice, Cluster, Dialog, DialogButtons, Field, Problem, ReasonField, Result, State, Text, Time, html, number, openDeliveries, plural, useAction, useRole } from "./ui.js";

/** Button, and what the order does with the matching deliveries. */
export const ACTIONS = {
  retry: ["Retry", "Deferred deliveries are attempted now."],
  hold: ["Hold", "Deliveries are not attempted until they are released."],
  release: ["Release", "Held deliveries are attempted again."],
  move: ["Move", "Deliveries continue in another zone, from its addresses."],
  bounce: ["Bounce", "Deliveries end, and their senders get a notification."],
  cancel: ["Cancel", "Deliveries end. Their senders get no notification, unless you choose it."],
};

/** Orders that can apply to all deliveries. */
const WITHOUT_FILTER = ["retry", "release"];

const ENDED = ["done", "stopped", "failed"];

export function OrderButtons({ selection, onDone }) {
  const [action, setAction] = useState();
  const allowed = useRole("OPERATE");
  const empty = Object.keys(selection).length === 0;
  if (!allowed) {
    return null;
  }
  return html`
    <div class="toolbar" role="group" aria-label="Orders on all matching deliveries">
      <span class="muted">All matching deliveries:</span>
      ${Object.entries(ACTIONS).map(
        ([name, [text]]) => html`
          <button type="button" disabled=${empty && !WITHOUT_FILTER.includes(name)} onClick=${() => setAction(name)}>${text}</button>
        `,
      )}
      ${empty && html`<span class="muted">The other orders need a filter.</span>`}
    </div>
    ${action &&
    html`<${OrderDialog}
      action=${action}
      selection=${selection}
      onClose=${() => {
        setAction(undefined);
        onDone?.();
      }}
    />`}
  `;
}

/** Button that moves the deliveries of a selection to another zone. */
export function MoveButton({ text, selection, onDone }) {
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
      ${open && html`<${OrderDialog} action="move" selection=${selection} onClose=${close} />`}
    `
  );
}

/** Returns the first zone that the selection does not name. */
const otherZone = (zones, { zones: selected = [] }) => zones.find((zone) => !selected.includes(zone.name))?.name ?? "";

/** Dialog that creates an order, shows what it will change, and runs it after a confirmation. */
export function OrderDialog({ action, selection, onClose }) {
  const { zones } = useContext(Cluster);
  const [text, explanation] = ACTIONS[action];
  const [order, setOrder] = useState();
  const [fields, setFields] = useState({ reason: "", text: "", notify: false, zone: otherZone(zones, selection) });
  const { running, error, run } = useAction();
  const change = (name) => (value) => setFields((last) => ({ ...last, [name]: value }));
  const submit = async () => {
    const request = { action, selection, reason: fields.reason };
    if (action === "move") {
      request.zone = fields.zone;
    } else if (action === "bounce") {
      request.text = fields.text;
    } else if (action === "cancel") {
      request.notify = fields.notify;
    }
    setOrder(await run(() => post(paths.orders(), request)));
  };
  if (order) {
    return html`<${OrderProgress} id=${order.id} title=${text} onClose=${onClose} />`;
  }
  return html`
    <${Dialog} title=${`${text} deliveries`} onClose=${onClose} onSubmit=${submit}>
      <p>${explanation}</p>
      <${Conditions} selection=${selection} />
      ${action === "move" &&
      html`<${Choice} label="New zone" value=${fields.zone} options=${zones.map((zone) => zone.name)} onChange=${change("zone")} />`}
      ${action === "bounce" &&
      html`<${Field} label="Text for the senders" value=${fields.text} onInput=${change("text")} required maxlength="500" />`}
      ${action === "cancel" &&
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

function OrderProgress({ id, title, onClose }) {
  const call = useCall(paths.order(id), true);
  const { running, error, run } = useAction();
  const act = (path) => async () => {
    await run(() => post(path));
    call.reload();
  };
  const state = call.data?.state;
  const open = state && !ENDED.includes(state);
  // Without a confirmation, the order must not wait for 15 minutes.
  const close = () => {
    if (state === "counting" || state === "ready") {
      post(paths.stopOrder(id)).catch(() => {});
    }
    onClose();
  };
  return html`
    <${Dialog} title=${`${title} deliveries`} onClose=${close} onSubmit=${act(paths.runOrder(id))} wide>
      <${Result} call=${call}>${(data) => html`<${OrderDetails} order=${data} />`}<//>
      <${Problem} error=${error} />
      <footer>
        ${state === "running" && html`<span class="muted">The order continues if you close this window.</span>`}
        ${state === "running" && html`<button type="button" disabled=${running} onClick=${act(paths.stopOrder(id))}>Stop</button>`}
        <button type="button" class="quiet" onClick=${close}>${open && state !== "running" ? "Cancel" : "Close"}</button>
        ${(state === "ready" || state === "counting") &&
        html`
          <button class="primary" disabled=${running || state !== "ready" || !call.data.matching}>
            ${title} ${state === "ready" ? plural(call.data.matching, "delivery", "deliveries") : ""}
          </button>
        `}
      </footer>
    <//>
  `;
}

/** Preview or progress of an order. */
export function OrderDetails({ order }) {
  const counting = order.state === "counting";
  return html`
    <${Conditions} selection=${order.request.selection} />
    <p role="status">
      <${State} value=${order.state} /> <b>${plural(order.matching, "delivery matches", "deliveries match")}</b>${counting && " so far"}.
      ${order.changed > 0 && ` ${number(order.changed)} changed.`} ${order.unchanged > 0 && ` ${number(order.unchanged)} had ended or no longer matched.`}
    </p>
    ${(counting || order.state === "running") && html`<${Bar} value=${order.checked} max=${order.total} tone="good" />`}
    ${order.inDelivery > 0 &&
    !ENDED.includes(order.state) &&
    html`<p>${plural(order.inDelivery, "delivery is", "deliveries are")} being attempted now. They change after the attempt, unless it succeeds.</p>`}
    ${order.delivered > 0 && html`<p class="notice warn">${plural(order.delivered, "delivery", "deliveries")} of this selection arrived already.</p>`}
    ${order.error && html`<p class="notice bad"><${Text} value=${order.error} /></p>`}
    <${Counts} title="Domains" rows=${order.domains} /> <${Counts} title="Zones" rows=${order.zones} />
    ${order.endedMillis > 0 && html`<p class="muted">Ended <${Time} at=${order.endedMillis} /></p>`}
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
