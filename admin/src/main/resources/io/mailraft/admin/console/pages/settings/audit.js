// Audit log: who changed what, when, from where and why.
import { get, paths } from "../../api.js";
import { usePages } from "../../live.js";
import { Summary } from "../../object.js";
import { changeFilters } from "../../router.js";
import { Empty, Field, Problem, State, Table, Text, Time, html } from "../../ui.js";

const PAGE_SIZE = 100;

export function Audit({ route }) {
  const account = route.query.get("account") ?? "";
  const text = route.query.get("text") ?? "";
  const log = usePages(JSON.stringify([account, text]), async (cursor) => {
    const { entries, next } = await get(paths.audit({ account, text, cursor, limit: PAGE_SIZE }));
    return { rows: entries, next };
  });
  return html`
    <div class="toolbar">
      <${Field} label="Account" value=${account} onInput=${(value) => changeFilters({ account: value })} />
      <${Field} label="Text" value=${text} onInput=${(value) => changeFilters({ text: value })} />
    </div>
    <${Problem} error=${log.error} />
    ${log.rows.length === 0 && !log.error && !log.loading ? html`<${Empty}>No change matches.<//>` : ""}
    ${log.rows.length > 0 && html`<${AuditTable} entries=${log.rows} />`}
    ${log.next && html`<p><button type="button" disabled=${log.loading} onClick=${log.more}>More</button></p>`}
  `;
}

const AuditTable = ({ entries }) => html`
  <${Table} label="Audit log">
    <thead><tr><th>Time</th><th>Account</th><th>Address</th><th>Action</th><th>Target and change</th><th>Reason</th><th>Request</th></tr></thead>
    <tbody>
      ${entries.map(
        (entry) => html`
          <tr key=${entry.id}>
            <td><${Time} at=${entry.timeMillis} /></td>
            <th><${Text} value=${entry.account} /></th>
            <td><${Text} value=${entry.address} /></td>
            <td>${entry.action} ${entry.error && html`<${State} value="failed" />`}</td>
            <td>
              <${Text} value=${entry.settings && !entry.summary ? entry.target + ": " + entry.settings : entry.target} />
              <${Summary} entry=${entry} />
            </td>
            <td><${Text} value=${entry.reason} />${entry.error && html` <${Text} class="reply" value=${entry.error} />`}</td>
            <td>${entry.detail && html`<details><summary>Show</summary><pre><${Text} value=${entry.detail} /></pre></details>`}</td>
          </tr>
        `,
      )}
    </tbody>
  <//>
`;
