// Deliveries that match the filters in the address, and operations on all of them.
import { useContext } from "preact/hooks";
import { paths, post } from "../api.js";
import { ExportDeliveries } from "../export.js";
import { useCall, usePages } from "../live.js";
import { OperationButtons } from "../operations.js";
import { link } from "../router.js";
import { FilterBar, selectionOf } from "../selection.js";
import { SuspensionButton } from "../suspension.js";
import { Age, Cluster, DeliveryState, Empty, Problem, Table, Text, Time, html, openDeliveries, words } from "../ui.js";
import { QueueTabs } from "./queue.js";

const PAGE_SIZE = 100;
const CALLS = 20;
const OPEN = ["queued", "active", "deferred", "held"];

const filtersIn = (query) => Object.fromEntries([...query.keys()].map((name) => [name, query.getAll(name)]));
const prefixed = (selection) => Object.fromEntries(Object.entries(selection).map(([field, value]) => ["selection." + field, value]));

async function loadPage(selection, cursor) {
  let page = { next: cursor };
  let calls = 0;
  // A call ends after a time, also if it has found nothing yet.
  do {
    page = await post(paths.deliveries(), { selection, cursor: page.next, limit: PAGE_SIZE });
  } while (page.deliveries.length === 0 && page.next && ++calls < CALLS);
  return { rows: page.deliveries, next: page.next };
}

export function Deliveries({ route }) {
  const selection = selectionOf(route.query);
  const { rows: deliveries, next, loading, error, more, reload } = usePages(JSON.stringify(selection), (cursor) => loadPage(selection, cursor));
  // Only open deliveries are counted.
  const isCounted = next && (selection.states ?? []).every((state) => OPEN.includes(state));
  const counted = useCall(isCounted ? paths.queue({ by: "zone", ...prefixed(selection) }) : undefined, true);
  const total = isCounted && !counted.loading && counted.data?.total ? openDeliveries(counted.data.total) : 0;
  const { suspensions, reload: reloadStatus } = useContext(Cluster);
  const suspension = (kind, name) =>
    html`<${SuspensionButton} kind=${kind} name=${name} suspended=${suspensions.some((item) => item.kind === kind && item.name === name)} onDone=${reloadStatus} />`;
  return html`
    <h1>Queue</h1>
    <${QueueTabs} page="deliveries" />
    <${FilterBar} query=${route.query} />
    <${OperationButtons} selection=${selection} onDone=${reload}>
      ${selection.domains?.length === 1 && suspension("domain", selection.domains[0])}
      ${selection.accounts?.length === 1 && suspension("account", selection.accounts[0])}
    <//>
    <div class="toolbar">
      <${ExportDeliveries} selections=${[selection]} />
      ${!selection.states && html`<a href=${link(["deliveries"], { ...filtersIn(route.query), state: "all" })}>Include mail that has ended</a>`}
    </div>
    <${Problem} error=${error} />
    ${selection.tags?.length === 1 && html`<${TagEnd} key=${selection.tags[0]} tag=${selection.tags[0]} />`}
    ${deliveries.length > 0 && html`<${DeliveryTable} deliveries=${deliveries} total=${next && total} />`}
    ${deliveries.length === 0 && !error && (loading ? "" : next ? html`<${Empty}>No match so far. More mail remains to be searched.<//>` : html`<${Empty}>${selection.states ? "No delivery matches. Mail that has ended is found as long as its timeline is kept." : "No waiting delivery matches."}<//>`)}
    <p>
      ${next && html`<button type="button" disabled=${loading} onClick=${more}>More</button>`}
      ${loading && html` <span class="muted" role="status">Loading…</span>`}
    </p>
  `;
}

function TagEnd({ tag }) {
  const end = useCall(paths.estimate(tag)).data?.estimatedEnd;
  return end ? html`<p role="status">Estimated end of the queued mail with the tag <${Text} value=${tag} />: <${Time} at=${end} /></p>` : null;
}

const DeliveryTable = ({ deliveries, total }) => html`
  <${Table} label="Deliveries" total=${total}>
    <thead>
      <tr><th>Recipient</th><th>Subject</th><th>State</th><th>Age</th><th>Next attempt</th><th>Zone</th><th>Last reply</th></tr>
    </thead>
    <tbody>
      ${deliveries.map(
        (delivery) => html`
          <tr key=${delivery.id + delivery.seq}>
            <th><a href=${link(["messages", delivery.id], { seq: delivery.seq })}><${Text} value=${delivery.recipient} /></a></th>
            <td class="subject"><${Text} value=${delivery.subject} /></td>
            <td><${DeliveryState} delivery=${delivery} /></td>
            <td><${Age} since=${delivery.acceptedMillis} /></td>
            <td><${Time} at=${delivery.nextMillis} /></td>
            <td>${delivery.zone}</td>
            <td class="reason">${words(delivery.category)} <${Text} class="reply" value=${delivery.reply} /></td>
          </tr>
        `,
      )}
    </tbody>
  <//>
`;
