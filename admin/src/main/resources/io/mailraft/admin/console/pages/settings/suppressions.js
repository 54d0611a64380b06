// Suppression list: addresses and domains to which no mail is sent.
import { useState } from "preact/hooks";
import { ApiError, get, paths, post } from "../../api.js";
import { EXPORT_PAGE_SIZE, ExportButton } from "../../export.js";
import { usePages } from "../../live.js";
import { FilterField } from "../../selection.js";
import { ActionsHeader, DialogButton, Empty, Field, Problem, Table, Text, Time, clean, html, useRole } from "../../ui.js";

const PAGE_SIZE = 100;

/** Runs a change. Entries that the node did not change are an error. */
async function change(path, entry) {
  const result = await post(path, { entries: [entry] });
  if (result.problems?.length > 0) {
    throw new ApiError(400, { detail: result.problems[0].text });
  }
  return result;
}

export function Suppressions({ route }) {
  const address = route.query.get("address") ?? "";
  const allowed = useRole("OPERATE");
  const { reload, ...list } = usePages(address, async (cursor) => {
    const { entries, next } = await get(paths.suppressions({ address, cursor, limit: PAGE_SIZE }));
    return { rows: entries, next };
  });
  return html`
    <div class="toolbar">
      <${FilterField} label="Address or domain" placeholder="ada@example.net" name="address" value=${address} />
      ${allowed && html`<${AddButton} onDone=${reload} />`}
      <${ExportButton} key=${address} name="suppressions" lists=${[(cursor) => get(paths.suppressionsCsv({ address, cursor, limit: EXPORT_PAGE_SIZE }))]} command="mailraft suppression export" />
    </div>
    <${Problem} error=${list.error} />
    ${list.rows.length === 0 && !list.error && !list.loading && html`<${Empty}>No entries.<//>`}
    ${list.rows.length > 0 &&
    html`
      <${Table} label="Suppression list">
        <thead><tr><th>Address</th><th>Mail of</th><th>List</th><th>Reason</th><th>Added by</th><th>Since</th><th>Until</th><${ActionsHeader} /></tr></thead>
        <tbody>
          ${list.rows.map(
            (entry) => html`
              <tr key=${entry.address + " " + entry.account + " " + entry.list}>
                <th><${Text} value=${entry.address} /></th>
                <td>${entry.account ? html`<${Text} value=${entry.account} />` : entry.list ? "no account" : "all accounts"}</td>
                <td>${entry.list === "*" ? "all lists" : entry.list ? html`<${Text} value=${entry.list} />` : "any mail"}</td>
                <td><${Text} value=${entry.reason} /></td>
                <td><${Text} value=${entry.source} /></td>
                <td><${Time} at=${entry.sinceMillis} /></td>
                <td>${entry.untilMillis > 0 ? html`<${Time} at=${entry.untilMillis} />` : "no end"}</td>
                <td>${allowed && html`<${RemoveButton} entry=${entry} onDone=${reload} />`}</td>
              </tr>
            `,
          )}
        </tbody>
      <//>
    `}
    ${list.next && html`<p><button type="button" disabled=${list.loading} onClick=${list.more}>More</button></p>`}
  `;
}

function AddButton({ onDone }) {
  const [entry, setEntry] = useState({ address: "", account: "", list: "", reason: "" });
  const add = async () => {
    const result = await change(paths.suppressions(), entry);
    if (result.kept > 0) {
      onDone();
      throw new Error("The recipient has complained or unsubscribed. That entry is kept, and now has no end. To change its reason, remove it first.");
    }
    return result;
  };
  const field = (name) => ({ value: entry[name], onInput: (value) => setEntry((last) => ({ ...last, [name]: value })) });
  return html`
    <${DialogButton} text="Add" title="Add to the suppression list" action=${add} onDone=${onDone}>
      <p>No mail is sent to the address. A domain stands for all of its addresses.</p>
      <${Field} label="Address or domain" ...${field("address")} required autofocus />
      <${Field} label="Account" hint="Empty: mail of all accounts" ...${field("account")} />
      <${Field} label="List" hint="Empty: any mail of the account; *: all its lists" ...${field("list")} maxlength="64" />
      <${Field} label="Reason" ...${field("reason")} maxlength="200" />
    <//>
  `;
}

const RemoveButton = ({ entry, onDone }) => html`
  <${DialogButton}
    text="Remove"
    label=${`Remove ${clean(entry.address)}`}
    title="Remove from the suppression list"
    submit="Remove"
    tone="small"
    action=${() => change(paths.removeSuppressions(), { address: entry.address, account: entry.account, list: entry.list })}
    onDone=${onDone}
  >
    <p>New mail is sent to <${Text} value=${entry.address} /> again.</p>
    ${["unsubscribed", "complaint"].includes(entry.reason.trim().toLowerCase()) && html`<p><b>The recipient has refused this mail.</b> Keep the entry unless the recipient has asked for the mail again.</p>`}
  <//>
`;
