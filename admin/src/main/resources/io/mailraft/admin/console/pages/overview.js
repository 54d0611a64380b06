// Overview: is mail flowing, and if not, why?
import { useContext, useEffect } from "preact/hooks";
import { paths } from "../api.js";
import { useCall } from "../live.js";
import { ProblemList } from "../problems.js";
import { link } from "../router.js";
import { RESULTS, TrafficLines } from "../traffic.js";
import { Cluster, Result, State, Table, Tabs, compact, html, number, openDeliveries, plural } from "../ui.js";

const RANGES = { 60: "1 hour", 360: "6 hours", 1440: "1 day" };
const RECENT_MINUTES = 5;

export function Overview({ route }) {
  const minutes = Number(route.query.get("minutes")) in RANGES ? Number(route.query.get("minutes")) : 60;
  const traffic = useCall(paths.traffic({ minutes: 60 }), true);
  // Longer ranges are read once a minute, because they are large.
  const chart = useCall(minutes === 60 ? undefined : paths.traffic({ minutes }));
  useEffect(chart.reload, [traffic.data?.fromMillis]);
  const problems = useCall(paths.problems(), true);
  return html`
    <${Headline} traffic=${traffic.data} problems=${problems.data} />
    ${traffic.data && html`<${Figures} traffic=${traffic.data} />`}
    <section aria-labelledby="problems">
      <h2 id="problems">Problems</h2>
      <${Result} call=${problems}>${(data) => html`<${ProblemList} problems=${data.problems} />`}<//>
    </section>
    <section aria-labelledby="traffic">
      <h2 id="traffic">Deliveries per minute</h2>
      <${Tabs}
        label="Time range"
        items=${Object.entries(RANGES).map(([value, text]) => [text, link([], { minutes: value === "60" ? "" : value }), Number(value) === minutes])}
      />
      <${Result} call=${minutes === 60 ? traffic : chart}>${(data) => html`<${TrafficLines} traffic=${data} />`}<//>
    </section>
    <div class="columns">
      <${Zones} />
      <${Nodes} />
    </div>
  `;
}

function Headline({ traffic, problems }) {
  const { zones } = useContext(Cluster);
  const waiting = zones.reduce((sum, zone) => sum + openDeliveries(zone), 0);
  const [tone, text] = verdict(traffic, problems?.problems ?? [], waiting);
  return html`
    <header class="headline ${tone}">
      <h1>${text}</h1>
      <p><a href=${link(["queue"])}>${plural(waiting, "delivery", "deliveries")}</a> in the queue</p>
    </header>
  `;
}

/** Returns the tone and text of the headline. */
function verdict(traffic, problems, waiting) {
  if (!traffic) {
    return ["plain", "Overview"];
  }
  if (problems.some((problem) => problem.severity === "critical")) {
    return ["bad", "Mail is not flowing"];
  }
  const recent = traffic.minutes.slice(-RECENT_MINUTES);
  const delivered = recent.some((minute) => minute.delivered > 0);
  if (problems.some((problem) => problem.severity === "warning")) {
    if (waiting === 0) {
      return ["warn", delivered ? "Mail is flowing, with problems" : "No mail waits, but there are problems"];
    }
    return ["warn", delivered ? "Mail is flowing, but some of it waits" : "Some mail waits"];
  }
  if (delivered) {
    return ["good", "Mail is flowing"];
  }
  return ["plain", waiting > 0 ? `Nothing was delivered in the last ${RECENT_MINUTES} minutes` : "No mail at present"];
}

function Figures({ traffic }) {
  return html`
    <dl class="figures">
      ${RESULTS.map(
        ([name, label, color]) => html`
          <div style=${{ "--figure": `var(${color})` }}>
            <dt>${label}</dt>
            <dd><b>${compact(traffic.last[name])}</b> per minute</dd>
            <dd class="muted" title=${number(traffic.day[name])}>${compact(traffic.day[name])} in 24 hours</dd>
          </div>
        `,
      )}
    </dl>
  `;
}

function Zones() {
  const { zones } = useContext(Cluster);
  return html`
    <section aria-labelledby="zones">
      <h2 id="zones">Zones</h2>
      <${Table} label="Zones">
        <thead>
          <tr><th>Zone</th><th class="number">Queued</th><th class="number">Claimed</th><th class="number">Deferred</th><th class="number">Held</th></tr>
        </thead>
        <tbody>
          ${zones.map(
            (zone) => html`
              <tr>
                <th>
                  <a href=${link(["zones", zone.name])}>${zone.name}</a>
                  ${zone.suspension && html` <${State} value="suspended" />`} ${zone.unserved && html` <${State} value="not served" />`}
                </th>
                ${["queued", "claimed", "deferred", "held"].map(
                  (state) => html`
                    <td class="number">
                      ${zone[state] ? html`<a href=${link(["deliveries"], { zone: zone.name, state })}>${number(zone[state])}</a>` : "0"}
                    </td>
                  `,
                )}
              </tr>
            `,
          )}
        </tbody>
      <//>
    </section>
  `;
}

function NodeState({ node }) {
  if (node.faults.length > 0) {
    return html`<span class="state bad">sick: ${node.faults.join(", ")}</span>`;
  }
  return html`<span class="state ${node.live ? "good" : node.unknown ? "warn" : "bad"}">${node.live ? "up" : node.unknown ? "unknown" : "down"}</span>`;
}

function Nodes() {
  const { nodes, node: own } = useContext(Cluster);
  return html`
    <section aria-labelledby="nodes">
      <h2 id="nodes">Nodes</h2>
      <${Table} label="Nodes">
        <thead>
          <tr><th>Node</th><th>State</th><th>Version</th><th>Addresses</th></tr>
        </thead>
        <tbody>
          ${nodes.map(
            (node) => html`
              <tr>
                <th>${node.name}${node.name === own && html` <span class="muted">this node</span>`}</th>
                <td><${NodeState} node=${node} /></td>
                <td>${node.version}</td>
                <td>
                  ${node.sources.join(", ")}
                  ${node.absentSources.length > 0 && html` <span class="muted">absent: ${node.absentSources.join(", ")}</span>`}
                </td>
              </tr>
            `,
          )}
        </tbody>
      <//>
    </section>
  `;
}
