// Zones with their nodes and sources, and everything that is suspended.
import { useContext } from "preact/hooks";
import { link } from "../router.js";
import { SuspensionButton } from "../suspension.js";
import { TrafficChart } from "../traffic.js";
import { ActionsHeader, Cluster, Empty, State, Table, Text, Time, html, number } from "../ui.js";
import { SiteTabs } from "./sites.js";

const sum = (servers, field) => servers.reduce((total, server) => total + server[field], 0);

export const ZoneState = ({ zone }) =>
  html`<${State} value=${zone.suspension ? "suspended" : zone.unserved ? "not served" : zone.reroutedTo ? "removed" : "active"} />`;

export function Zones() {
  const { zones, suspensions, actions, reload } = useContext(Cluster);
  return html`
    <h1>Sites and zones</h1>
    <${SiteTabs} page="zones" />
    <${Table} label="Zones">
      <thead>
        <tr>
          <th>Zone</th><th>State</th><th class="number">Connections at most</th><th>Nodes</th>
          <th class="number">Queued</th><th class="number">Claimed</th><th class="number">Deferred</th><th class="number">Held</th>
        </tr>
      </thead>
      <tbody>
        ${zones.map((zone) => {
          const servers = zone.servers;
          return html`
            <tr key=${zone.name}>
              <th><a href=${link(["zones", zone.name])}>${zone.name}</a></th>
              <td><${ZoneState} zone=${zone} /></td>
              <td class="number">${number(sum(servers, "connections"))}</td>
              <td>${servers.map((server) => server.node).join(", ")}</td>
              <td class="number">${number(zone.queued)}</td>
              <td class="number">${number(zone.claimed)}</td>
              <td class="number">${number(zone.deferred)}</td>
              <td class="number">${number(zone.held)}</td>
            </tr>
          `;
        })}
      </tbody>
    <//>
    <section aria-labelledby="suspensions">
      <h2 id="suspensions">Suspensions</h2>
      ${suspensions.length === 0 ? html`<${Empty}>Nothing is suspended.<//>` : html`<${Suspensions} items=${suspensions} onDone=${reload} />`}
    </section>
    <section aria-labelledby="automatic">
      <h2 id="automatic">Automatic actions</h2>
      ${actions.length === 0 ? html`<${Empty}>None. Refusals of receivers can start them.<//>` : html`<${Actions} items=${actions} onDone=${reload} />`}
    </section>
  `;
}

const Suspensions = ({ items, onDone }) => html`
  <${Table} label="Suspensions">
    <thead><tr><th>Suspended</th><th>Reason</th><th>Author</th><th>Since</th><th>Until</th><${ActionsHeader} /></tr></thead>
    <tbody>
      ${items.map(
        (item) => html`
          <tr key=${item.kind + item.name}>
            <th>${item.kind} <${Text} value=${item.name} /></th>
            <td><${Text} value=${item.reason} /></td>
            <td><${Text} value=${item.author} /></td>
            <td><${Time} at=${item.sinceMillis} /></td>
            <td>${item.untilMillis > 0 ? html`<${Time} at=${item.untilMillis} />` : "resumed"}</td>
            <td><${SuspensionButton} kind=${item.kind} name=${item.name} suspended tone="small" onDone=${onDone} /></td>
          </tr>
        `,
      )}
    </tbody>
  <//>
`;

const ACTIONS = {
  slow_down: (action) => `Slower: ${action.rate}`,
  pause_source: (action) => `${action.source} is not used`,
  change_zone: (action) => `Mail continues in the zone ${action.nextZone}`,
  alert: () => "Alert",
};

const Actions = ({ items, onDone }) => html`
  <${Table} label="Automatic actions">
    <thead><tr><th>Site</th><th>Action</th><th>Zone</th><th>Last refusal</th><th>Since</th><th>Until</th><${ActionsHeader} /></tr></thead>
    <tbody>
      ${items.map(
        (item) => html`
          <tr key=${[item.site, item.source, item.zone, item.action, item.category, item.sender].join()}>
            <th>${item.site ? html`<a href=${link(["sites", item.site])}><${Text} value=${item.site} /></a>` : "all"}</th>
            <td>${(ACTIONS[item.action] ?? (() => item.action))(item)}${item.sender && html`, only for <${Text} value=${item.sender} />`}</td>
            <td>${item.zone || "all"}</td>
            <td class="reason"><${Text} class="reply" value=${item.reply} /></td>
            <td><${Time} at=${item.sinceMillis} /></td>
            <td>${item.untilMillis > 0 ? html`<${Time} at=${item.untilMillis} />` : "a node serves the zone"}</td>
            <td>${item.site && html`<${SuspensionButton} kind="site" name=${item.site} suspended tone="small" onDone=${onDone} />`}</td>
          </tr>
        `,
      )}
    </tbody>
  <//>
`;

export function Zone({ name }) {
  const { zones, suspensions, reload } = useContext(Cluster);
  // The cluster does not report to which pools they belong.
  const suspendedSources = suspensions.filter((item) => item.kind === "source");
  const zone = zones.find((item) => item.name === name);
  if (!zone) {
    return html`<h1><${Text} value=${name} /></h1><${Empty}>The cluster has no such zone.<//>`;
  }
  return html`
    <p class="back"><a href=${link(["zones"])}>Zones</a></p>
    <h1>${zone.name} <${ZoneState} zone=${zone} /></h1>
    ${zone.suspension &&
    html`<p>Suspended by <${Text} value=${zone.suspension.author} /> <${Time} at=${zone.suspension.sinceMillis} />: <${Text} value=${zone.suspension.reason} /></p>`}
    <p class="actions">
      <${SuspensionButton} kind="zone" name=${zone.name} suspended=${Boolean(zone.suspension)} onDone=${reload} />
      <a href=${link(["queue"], { zone: zone.name })}>Queue</a>
      <a href=${link(["sites"], { zone: zone.name })}>Sites</a>
      <a href=${link(["settings", "document"])}>Limits</a>
    </p>
    <${TrafficChart} zone=${zone.name} />
    <section aria-labelledby="servers">
      <h2 id="servers">Nodes</h2>
      <${Table} label="Nodes">
        <thead><tr><th>Node</th><th class="number">Connections at most</th><th>Sources</th></tr></thead>
        <tbody>
          ${zone.servers.map(
            (server) => html`
              <tr>
                <th>${server.node}</th>
                <td class="number">${number(server.connections)}</td>
                <td>${server.sources.length > 0 ? server.sources.map((source) => html`<${Source} address=${source} />`) : "addresses of the node"}</td>
              </tr>
            `,
          )}
        </tbody>
      <//>
    </section>
    ${suspendedSources.length > 0 &&
    html`
      <section aria-labelledby="suspended-sources">
        <h2 id="suspended-sources">Suspended sources of all zones</h2>
        <${Suspensions} items=${suspendedSources} onDone=${reload} />
      </section>
    `}
  `;
}

function Source({ address }) {
  const { reload } = useContext(Cluster);
  return html`
    <span class="source">${address} <${SuspensionButton} kind="source" name=${address} suspended=${false} tone="small" onDone=${reload} /></span>
  `;
}
