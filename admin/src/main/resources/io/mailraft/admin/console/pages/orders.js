// Orders of the last seven days.
import { useState } from "preact/hooks";
import { paths, post } from "../api.js";
import { useCall } from "../live.js";
import { ACTIONS, Conditions, OrderDetails } from "../orders.js";
import { ActionsHeader, Dialog, Empty, Problem, Result, State, Table, Text, Time, html, number, useAction, useRole, useSteadyRows } from "../ui.js";
import { QueueTabs } from "./queue.js";

export function Orders() {
  const call = useCall(paths.orders(), true);
  return html`
    <h1>Queue</h1>
    <${QueueTabs} page="orders" />
    <${Result} call=${call}>${(data) => html`<${OrderTable} orders=${data.orders} onChange=${call.reload} />`}<//>
  `;
}

function OrderTable({ orders, onChange }) {
  const [rows, hover] = useSteadyRows(orders, (order) => order.id);
  const [shown, setShown] = useState();
  const { error, run } = useAction();
  const allowed = useRole("OPERATE");
  const selected = rows.find((order) => order.id === shown);
  const stop = async (id) => {
    await run(() => post(paths.stopOrder(id)));
    onChange();
  };
  if (rows.length === 0) {
    return html`<${Empty}>No orders in the last seven days.<//>`;
  }
  return html`
    <${Problem} error=${error} />
    <${Table} label="Orders" ...${hover}>
      <thead>
        <tr><th>Order</th><th>Deliveries</th><th>State</th><th class="number">Changed</th><th>Reason</th><th>Author</th><th>Created</th><${ActionsHeader} /></tr>
      </thead>
      <tbody>
        ${rows.map(
          (order) => html`
            <tr key=${order.id}>
              <th><button type="button" class="link" onClick=${() => setShown(order.id)}>${(ACTIONS[order.request.action] ?? [order.request.action])[0]}</button></th>
              <td><${Conditions} selection=${order.request.selection} /></td>
              <td><${State} value=${order.state} /></td>
              <td class="number">${number(order.changed)} of ${number(order.matching)}</td>
              <td><${Text} value=${order.request.reason} /></td>
              <td><${Text} value=${order.request.author} /></td>
              <td><${Time} at=${order.createdMillis} /></td>
              <td>
                ${allowed &&
                ["counting", "ready", "running"].includes(order.state) &&
                html`<button type="button" class="small" onClick=${() => stop(order.id)}>Stop</button>`}
              </td>
            </tr>
          `,
        )}
      </tbody>
    <//>
    ${selected &&
    html`
      <${Dialog} title="Order" onClose=${() => setShown(undefined)} wide>
        <${OrderDetails} order=${selected} />
        <footer><button type="button" onClick=${() => setShown(undefined)}>Close</button></footer>
      <//>
    `}
  `;
}
