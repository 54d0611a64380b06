// Operations of the last seven days.
import { useState } from "preact/hooks";
import { paths, post } from "../api.js";
import { useCall } from "../live.js";
import { OPERATIONS, Conditions, OperationDetails } from "../operations.js";
import { ActionsHeader, Dialog, Empty, Problem, Result, State, Table, Text, Time, html, number, useAction, useRole, useSteadyRows } from "../ui.js";
import { QueueTabs } from "./queue.js";

export function Operations() {
  const call = useCall(paths.operations(), true);
  return html`
    <h1>Queue</h1>
    <${QueueTabs} page="operations" />
    <${Result} call=${call}>${(data) => html`<${OperationTable} operations=${data.operations} onChange=${call.reload} />`}<//>
  `;
}

function OperationTable({ operations, onChange }) {
  const [rows, hover] = useSteadyRows(operations, (operation) => operation.id);
  const [shown, setShown] = useState();
  const { error, run } = useAction();
  const allowed = useRole("OPERATE");
  const selected = rows.find((operation) => operation.id === shown);
  const stop = async (id) => {
    await run(() => post(paths.stopOperation(id)));
    onChange();
  };
  if (rows.length === 0) {
    return html`<${Empty}>No operations in the last seven days.<//>`;
  }
  return html`
    <${Problem} error=${error} />
    <${Table} label="Operations" ...${hover}>
      <thead>
        <tr><th>Operation</th><th>Deliveries</th><th>State</th><th class="number">Changed</th><th>Reason</th><th>Author</th><th>Created</th><${ActionsHeader} /></tr>
      </thead>
      <tbody>
        ${rows.map(
          (operation) => html`
            <tr key=${operation.id}>
              <th><button type="button" class="link" onClick=${() => setShown(operation.id)}>${(OPERATIONS[operation.request.operation] ?? [operation.request.operation])[0]}</button></th>
              <td><${Conditions} selection=${operation.request.selection} /></td>
              <td><${State} value=${operation.state} /></td>
              <td class="number">${number(operation.changed)} of ${number(operation.matching)}</td>
              <td><${Text} value=${operation.request.reason} /></td>
              <td><${Text} value=${operation.request.author} /></td>
              <td><${Time} at=${operation.createdMillis} /></td>
              <td>
                ${allowed &&
                ["counting", "ready", "running"].includes(operation.state) &&
                html`<button type="button" class="small" onClick=${() => stop(operation.id)}>Stop</button>`}
              </td>
            </tr>
          `,
        )}
      </tbody>
    <//>
    ${selected &&
    html`
      <${Dialog} title="Operation" onClose=${() => setShown(undefined)} wide>
        <${OperationDetails} operation=${selected} />
        <footer><button type="button" onClick=${() => setShown(undefined)}>Close</button></footer>
      <//>
    `}
  `;
}
