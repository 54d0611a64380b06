// Sites: how each of them accepts mail, and how fast.
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { paths } from "../api.js";
import { Chart } from "../chart.js";
import { useCall } from "../live.js";
import { changeFilters, link } from "../router.js";
import { SuspensionButton } from "../suspension.js";
import { TrafficChart } from "../traffic.js";
import { Bar, Choice, Cluster, Empty, Result, State, Table, Tabs, Text, clean, html, number, toneOf, useSteadyRows, words } from "../ui.js";

export const SiteTabs = ({ page }) => html`
  <${Tabs} label="Sites and zones" items=${[["Sites", link(["sites"]), page === "sites"], ["Zones", link(["zones"]), page === "zones"]]} />
`;

export function Sites({ route }) {
  const zone = route.query.get("zone") ?? "";
  const { zones } = useContext(Cluster);
  const call = useCall(paths.sites({ zone }), true);
  return html`
    <h1>Sites and zones</h1>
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

const identity = (site) => `${site.name}|${site.zone}`;

function SiteTable({ sites, view }) {
  const [rows, hover] = useSteadyRows(sites, identity, view);
  if (rows.length === 0) {
    return html`<${Empty}>No delivery in the last minutes.<//>`;
  }
  return html`
    <${Table} label="Sites" ...${hover}>
      <thead>
        <tr>
          <th>Site</th><th>Zone</th><th>State</th><th>Connections</th>
          <th class="number">Delivered/min</th><th class="number">Deferred/min</th><th class="number">Bounced/min</th><th class="number">Waiting</th>
          <th>Refusals in the last hour</th>
        </tr>
      </thead>
      <tbody>
        ${rows.map(
          (site) => html`
            <tr key=${identity(site)} class=${site.gone ? "gone" : ""}>
              <th><a href=${link(["sites", site.name], { zone: site.zone })}><${Text} value=${site.name} /></a></th>
              <td>${site.zone}</td>
              <td title=${clean(site.reason)}><${State} value=${site.state} /></td>
              <td class="connections">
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

export function Site({ route, name }) {
  const zone = route.query.get("zone") ?? "";
  const call = useCall(paths.sites({ site: name, zone }), true);
  const { suspensions } = useContext(Cluster);
  const suspended = suspensions.some((item) => item.kind === "site" && item.name === name);
  return html`
    <p class="back"><a href=${link(["sites"], { zone })}>Sites</a></p>
    <h1><${Text} value=${name} /></h1>
    <p class="actions">
      <${SuspensionButton} kind="site" name=${name} suspended=${suspended} />
      <a href=${link(["deliveries"], { site: name, zone })}>Waiting deliveries</a>
    </p>
    <${Result} call=${call}>${(data) => html`<${SiteDetails} sites=${data.sites} />`}<//>
    <${TrafficChart} site=${name} zone=${zone} />
  `;
}

const LEVELS_MAX = 900;
const LEVEL_MILLIS = 2000;

/** Returns the connections since the page was opened, because nodes do not store them. */
function useLevels(sites) {
  const current = useRef();
  const sum = (field) => sites.reduce((total, site) => total + site[field], 0);
  current.current = { connections: sum("connections"), waiting: sum("waiting") };
  const level = (age) => ({ time: Date.now() - age, ...current.current });
  // A line needs two points.
  const [levels, setLevels] = useState(() => [level(LEVEL_MILLIS), level(0)]);
  useEffect(() => {
    const add = () => setLevels((last) => [...last, level(0)].slice(-LEVELS_MAX));
    const timer = setInterval(add, LEVEL_MILLIS);
    return () => clearInterval(timer);
  }, []);
  return levels;
}

function SiteDetails({ sites }) {
  const levels = useLevels(sites);
  if (sites.length === 0) {
    return html`<${Empty}>No delivery in the last minutes.<//>`;
  }
  const categories = sites.flatMap((site) => site.categories);
  const most = Math.max(...categories.map((item) => item.count));
  return html`
    ${sites.map(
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
    )}
    <div class="columns">
      <section aria-labelledby="connections">
        <h2 id="connections">Connections</h2>
        <${Chart}
          label="Open connections and waiting deliveries"
          times=${levels.map((level) => level.time)}
          series=${[
            { label: "Connections", color: "--accepted", values: levels.map((level) => level.connections), level: true },
            { label: "Waiting", color: "--deferred", values: levels.map((level) => level.waiting), level: true },
          ]}
        />
      </section>
      <section aria-labelledby="refusals">
        <h2 id="refusals">Refusals in the last hour</h2>
        ${categories.length === 0
          ? html`<${Empty}>None.<//>`
          : html`
              <table class="counts">
                <tbody>
                  ${categories.map(
                    (item) => html`
                      <tr>
                        <th><a href=${link(["deliveries"], { site: sites[0].name, category: item.category })}>${words(item.category)}</a></th>
                        <td class="number">${number(item.count)}</td>
                        <td><${Bar} value=${item.count} max=${most} tone=${toneOf("deferred")} /></td>
                      </tr>
                    `,
                  )}
                </tbody>
              </table>
            `}
      </section>
    </div>
  `;
}
