// Queue: deliveries by domain and age.
import { useContext } from "preact/hooks";
import { paths } from "../api.js";
import { useCall } from "../live.js";
import { changeFilters, link } from "../router.js";
import { SuspensionButton } from "../suspension.js";
import { ActionsHeader, Choice, Cluster, Empty, Result, Table, Tabs, Text, Time, clean, html, number, openDeliveries, plural, useSteadyRows } from "../ui.js";
import { isIndividual, phaseTitle } from "../waiting.js";

const GROUPS = { domain: "Domain", zone: "Zone", receiver: "Receiver", source: "Source", account: "Account" };
const STATES = [["", "all"], "queued", "active", "deferred", "held"];

/** Upper limits of the columns in minutes; the last column has no limit. */
const AGES = [5, 10, 20, 40, 80, 160, 320, 640, 1280];
const COLUMNS_MIN = 3;
const HEAT_LEVELS = 6;

export const QueueTabs = ({ page }) => html`
  <${Tabs}
    label="Queue"
    items=${[
      ["Ages", link(["queue"]), page === "queue"],
      ["Deliveries", link(["deliveries"]), page === "deliveries"],
      ["Operations", link(["operations"]), page === "operations"],
    ]}
  />
`;

const ageText = (minutes) => (minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h${minutes % 60 ? ` ${minutes % 60}` : ""}`);

export function Queue({ route }) {
  const { zones } = useContext(Cluster);
  const by = route.query.get("by") in GROUPS ? route.query.get("by") : "domain";
  const zone = route.query.get("zone") ?? "";
  const state = route.query.get("state") ?? "";
  const call = useCall(paths.queue({ by, zone, state }), true);
  return html`
    <h1>Queue</h1>
    <${QueueTabs} page="queue" />
    <div class="toolbar">
      <${Choice} label="By" value=${by} options=${Object.entries(GROUPS)} onChange=${(value) => changeFilters({ by: value === "domain" ? "" : value })} />
      <${Choice}
        label="Zone"
        value=${zone}
        options=${[["", "all"], ...zones.map((item) => item.name)]}
        onChange=${(value) => changeFilters({ zone: value })}
      />
      <${Choice} label="State" value=${state} options=${STATES} onChange=${(value) => changeFilters({ state: value })} />
    </div>
    <${Result} call=${call}>${(data) => html`<${HeatMap} data=${data} by=${by} filters=${{ zone, state }} view=${call.path} />`}<//>
  `;
}

function HeatMap({ data, by, filters, view }) {
  const [rows, hover] = useSteadyRows(data.rows, (row) => row.name, view);
  const { suspensions, reload } = useContext(Cluster);
  const isSuspended = (name) => suspensions.some((item) => item.kind === by && item.name === name);
  const most = Math.max(1, ...rows.flatMap((row) => row.ages));
  // Columns for ages that no mail has reached are left out.
  const columns = Math.max(COLUMNS_MIN, ...rows.map((row) => row.ages.findLastIndex((count) => count > 0) + 1));
  const ages = (row) => Array.from({ length: columns }, (_, index) => row.ages[index] ?? 0);
  const selection = (row, more = {}) => link(["deliveries"], { ...filters, [by]: row.name, ...more });
  if (rows.length === 0) {
    return html`<${Empty}>The queue is empty.<//>`;
  }
  return html`
    <${Table} label="Deliveries by age" ...${hover}>
      <thead>
        <tr>
          <th>${GROUPS[by]}</th>
          <th class="number">Deliveries</th>
          ${[...AGES.map(ageText), "older"].slice(0, columns).map((text) => html`<th class="number age">${text}</th>`)}
          <th>What most of it waits for</th>
          <${ActionsHeader} />
        </tr>
      </thead>
      <tbody>
        ${rows.map(
          (row) => html`
            <tr key=${row.name} class=${row.gone ? "gone" : ""}>
              <th><a href=${selection(row)}><${Text} value=${row.name || "none"} /></a></th>
              <td class="number">${number(openDeliveries(row))}</td>
              ${ages(row).map(
                (value, index) => html`
                  <td class="number heat-${heat(value, most)}">
                    ${value > 0 &&
                    html`<a href=${selection(row, ageFilters(index))} aria-label=${`${clean(row.name)}, ${ageLabel(index)}: ${number(value)}`}>${number(value)}</a>`}
                  </td>
                `,
              )}
              <td class="reason">
                ${row.reason &&
                html`
                  ${phaseTitle(row.reason.phase)}
                  ${row.reasonDeliveries < openDeliveries(row) && html` <span class="muted">(${number(row.reasonDeliveries)})</span>`}
                  ${row.reason.phase !== "queued" && html`<br /><${Text} class="reply" value=${row.reason.detail} />`}
                `}
              </td>
              <td>
                ${row.name && ["domain", "zone", "account"].includes(by) && (isSuspended(row.name) || !isIndividual(row.reason?.phase)) &&
                html`<${SuspensionButton} kind=${by} name=${row.name} suspended=${isSuspended(row.name)} tone="small" onDone=${reload} />`}
              </td>
            </tr>
          `,
        )}
      </tbody>
      <tfoot>
        <tr>
          <th>All ${data.rowCount > rows.length ? number(data.rowCount) : ""}</th>
          <td class="number">${number(openDeliveries(data.total))}</td>
          ${ages(data.total).map((value) => html`<td class="number">${value > 0 ? number(value) : ""}</td>`)}
          <td colspan="2"></td>
        </tr>
      </tfoot>
    <//>
    <p class="muted">
      Each column has the deliveries up to this age.${" "}
      ${data.rowCount > rows.length && `The ${plural(rows.length, "row")} with the most deliveries. `}
      ${data.incomplete && "The numbers can be too low: there are too many rows to count them all, or a part of the queue does not answer. "}
      ${data.countedMillis > 0 ? html`Ages counted <${Time} at=${data.countedMillis} />.` : "Ages are being counted."}
    </p>
  `;
}

const heat = (value, most) => (value === 0 ? 0 : 1 + Math.floor(((HEAT_LEVELS - 1) * Math.log(value + 1)) / Math.log(most + 1)));

const ageFilters = (index) => ({
  "older-than": index > 0 ? `${AGES[index - 1]}m` : "",
  "newer-than": index < AGES.length ? `${AGES[index]}m` : "",
});

function ageLabel(index) {
  if (index === 0) {
    return `up to ${ageText(AGES[0])}`;
  }
  return index === AGES.length ? `older than ${ageText(AGES.at(-1))}` : `${ageText(AGES[index - 1])} to ${ageText(AGES[index])}`;
}
