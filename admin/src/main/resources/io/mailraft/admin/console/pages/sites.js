// Receivers: how each of them accepts mail at present, and the page of one receiver.
import { useContext } from "preact/hooks";
import { paths } from "../api.js";
import { useCall } from "../live.js";
import { Changes, ObjectHeader, WaitingLink } from "../object.js";
import { Report, periodOf, useStatistics } from "../report.js";
import { Restrictions, overlaps, suspends } from "../restrictions.js";
import { changeFilters, link } from "../router.js";
import { SuspensionButton } from "../suspension.js";
import { TrafficChart } from "../traffic.js";
import { Bar, Choice, Cluster, Empty, Result, State, Table, Tabs, Text, clean, html, number, useSteadyRows, words } from "../ui.js";

const RECEIVERS_MAX = 200;

const TABS = { sites: "Receivers now", zones: "Zones", sources: "Sources", nodes: "Nodes" };

export const SiteTabs = ({ page }) =>
  html`<${Tabs} label="Sending" items=${Object.entries(TABS).map(([name, text]) => [text, link([name]), name === page])} />`;

export function Sites({ route }) {
  const zone = route.query.get("zone") ?? "";
  const { zones } = useContext(Cluster);
  const call = useCall(paths.sites({ zone }), true);
  return html`
    <h1>Sending</h1>
    <${SiteTabs} page="sites" />
    <div class="toolbar">
      <${Choice}
        label="Zone"
        value=${zone}
        options=${[["", "all"], ...zones.map((item) => item.name)]}
        onChange=${(value) => changeFilters({ zone: value })}
      />
    </div>
    <${Result} call=${call}>
      ${(data) => html`<${MissingNodes} names=${data.missingNodes} /><${SiteTable} sites=${data.sites} view=${call.path} />`}
    <//>
  `;
}

const MissingNodes = ({ names }) =>
  names.length > 0 && html`<p class="notice warn" role="status">Without the connections of ${names.join(", ")}, which did not answer.</p>`;

/** Returns the state of a receiver. A block of one source is shown although mail flows from others. */
function stateOf({ suspensions, actions }, name, otherwise) {
  if (suspensions.some((item) => item.kind === "site" && overlaps(item.name, name))) {
    return "suspended";
  }
  const own = actions.filter((item) => item.site && item.action !== "alert" && overlaps(item.site, name));
  return own.some((item) => item.source) ? "source blocked" : own.length > 0 ? "restricted" : otherwise;
}

const identity = (site) => `${site.name}|${site.zone}`;

function SiteTable({ sites, view }) {
  const cluster = useContext(Cluster);
  const [rows, hover] = useSteadyRows(sites, identity, view);
  if (rows.length === 0) {
    return html`<${Empty}>No delivery in the last minutes.<//>`;
  }
  return html`
    <${Table} label="Sites" ...${hover}>
      <thead>
        <tr>
          <th>Receiver</th><th>Zone</th><th>State</th><th>Connections</th>
          <th class="number">Delivered/min</th><th class="number">Deferred/min</th><th class="number">Bounced/min</th><th class="number">Ready to send</th>
          <th>Refusals in the last hour</th>
        </tr>
      </thead>
      <tbody>
        ${rows.map(
          (site) => html`
            <tr key=${identity(site)} class=${site.gone ? "gone" : ""}>
              <th><a href=${link(["receivers", site.name])}><${Text} value=${site.name} /></a></th>
              <td>${site.zone}</td>
              <td title=${clean(site.reason)}><${State} value=${stateOf(cluster, site.name, site.state)} /></td>
              <td class="connections" data-sort=${site.connections}>
                ${number(site.connections)}${site.connectionsMax ? html` of ${number(site.connectionsMax)} <${Bar} value=${site.connections} max=${site.connectionsMax} />` : ""}
              </td>
              <td class="number">${number(site.deliveredPerMinute)}</td>
              <td class="number">${number(site.deferredPerMinute)}</td>
              <td class="number">${number(site.bouncedPerMinute)}</td>
              <td class="number">${number(site.waiting)}</td>
              <td class="reason">${site.categories.slice(0, 3).map((item) => `${words(item.category)} ${number(item.count)}`).join(", ")}</td>
            </tr>
          `,
        )}
      </tbody>
    <//>
  `;
}

export function Receiver({ route, name }) {
  const cluster = useContext(Cluster);
  const call = useCall(paths.sites({ site: name }), true);
  const { from, to } = periodOf(route.query);
  // A site of the live view can be a part of a receiver, like *.l.google.com of *.google.com.
  const known = useStatistics({ by: "receiver", fromMillis: from, toMillis: to, limit: RECEIVERS_MAX });
  const names = (known.data?.rows ?? []).map((row) => row.name).filter(Boolean);
  const receiver = names.includes(name) ? name : (names.find((other) => overlaps(other, name)) ?? name);
  return html`
    <${ObjectHeader} kind="Receiver" name=${name} state=${stateOf(cluster, name, call.data?.sites[0]?.state)} back=${["Receivers", ["deliverability"]]}>
      <${SuspensionButton} kind="site" name=${name} suspended=${cluster.suspensions.some((item) => suspends(item, name))} onDone=${cluster.reload} />
      <${WaitingLink} filter="site" field="sites" value=${name} />
    <//>
    <${Restrictions} suspension=${(item) => item.kind === "site" && overlaps(item.name, name)} action=${(item) => item.site && overlaps(item.site, name)} />
    ${receiver !== name && html`<p class="muted">These figures are those of <${Text} value=${receiver} />.</p>`}
    <${Report} route=${route} filters=${{ receiver }} />
    <section aria-labelledby="now">
      <h2 id="now">At present</h2>
      <${Result} call=${call}>${(data) => html`<${SiteDetails} sites=${data.sites} />`}<//>
    </section>
    <${TrafficChart} site=${name} />
    <${Changes} name=${name} />
  `;
}

function SiteDetails({ sites }) {
  if (sites.length === 0) {
    return html`<${Empty}>No delivery in the last minutes.<//>`;
  }
  return sites.map(
    (site) => html`
      <dl class="facts">
        <div><dt>Zone</dt><dd><a href=${link(["zones", site.zone])}>${site.zone}</a></dd></div>
        <div><dt>State</dt><dd><${State} value=${site.state} /> <${Text} value=${site.reason} /></dd></div>
        <div><dt>Connections</dt><dd>${number(site.connections)}${site.connectionsMax ? ` of ${number(site.connectionsMax)}` : ""}</dd></div>
        <div><dt>Rate limit</dt><dd>${site.rateLimit || "none"}</dd></div>
        <div><dt>Sources</dt><dd>${site.sources.join(", ") || "none"}</dd></div>
        ${site.lastRefusal && html`<div><dt>Last refusal</dt><dd><${Text} class="reply" value=${site.lastRefusal} /></dd></div>`}
      </dl>
    `,
  );
}
