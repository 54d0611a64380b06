// Overview: is mail flowing, and if not, why?
import { useContext } from "preact/hooks";
import { paths } from "../api.js";
import { useCall } from "../live.js";
import { ProblemList, remainingTolerance } from "../problems.js";
import { VolumeChart, periodOf, useStatistics } from "../report.js";
import { link } from "../router.js";
import { FirstSteps } from "../steps.js";
import { RESULTS, TrafficLines } from "../traffic.js";
import { Cluster, Result, State, Table, Tabs, Text, compact, html, number, openDeliveries, plural } from "../ui.js";
import { NodeTable } from "./nodes.js";

const RECENT_MINUTES = 5;

export function Overview({ route }) {
  const traffic = useCall(paths.traffic({ minutes: 60 }), true);
  const problems = useCall(paths.problems(), true);
  const period = periodOf(new URLSearchParams({ days: 1 }));
  const hours = useStatistics({ fromMillis: period.from, toMillis: period.to, step: period.step });
  const day = hours.data?.total.sum;
  const showsMinutes = route.query.get("chart") === "minutes";
  const ever = useStatistics(day?.delivered === 0 ? { fromMillis: 1 } : undefined).data?.total.sum;
  const isNew = ever?.delivered === 0 && traffic.data?.minutes.every((minute) => minute.delivered === 0);
  return html`
    <${Headline} traffic=${traffic.data} problems=${problems.data} />
    ${isNew ? html`<${FirstSteps} />` : traffic.data && html`<${Figures} traffic=${traffic.data} day=${day} />`}
    <section aria-labelledby="problems">
      <h2 id="problems">Problems${problems.data?.problems.length > 1 && html` <span class="muted">${problems.data.problems.length}, most harmful first</span>`}</h2>
      <${Result} call=${problems}>${(data) => html`<${ProblemList} problems=${data.problems} />`}<//>
    </section>
    <section aria-labelledby="traffic">
      <h2 id="traffic">Deliveries per ${showsMinutes ? "minute" : "hour"}</h2>
      <${Tabs}
        label="Period"
        items=${[
          ["Last hour", link([], { chart: "minutes" }), showsMinutes],
          ["24 hours", link([]), !showsMinutes],
          ["Rates and longer periods", link(["deliverability"]), false],
        ]}
      />
      ${showsMinutes
        ? html`<${Result} call=${traffic}>${(data) => html`<${TrafficLines} traffic=${data} />`}<//>`
        : html`<${Result} call=${hours}>${(data) => html`<${VolumeChart} row=${data.total} period=${period} />`}<//>`}
    </section>
    <div class="columns">
      <${Zones} />
      <section aria-labelledby="nodes">
        <h2 id="nodes">Nodes</h2>
        <${NodeTable} />
      </section>
    </div>
  `;
}

/** Names the worst problem. The node has sorted them. */
function Headline({ traffic, problems }) {
  const { zones, tolerance } = useContext(Cluster);
  const waiting = zones.reduce((sum, zone) => sum + openDeliveries(zone), 0);
  const [worst, ...others] = problems?.problems.filter((problem) => problem.severity !== "info") ?? [];
  const flowing = traffic?.minutes.slice(-RECENT_MINUTES).some((minute) => minute.delivered > 0);
  const [tone, text] = worst ? problemVerdict(worst, tolerance) : traffic && problems ? flowVerdict(flowing, waiting) : ["plain", "Overview"];
  return html`
    <header class="headline ${tone}">
      <h1><${Text} value=${text} /></h1>
      <p>
        ${tone === "warn" && flowing && "Mail is flowing · "}${others.length > 0 && `${plural(others.length, "more problem")} · `}
        <a href=${link(["queue"])}>${plural(waiting, "delivery", "deliveries")}</a> in the queue
      </p>
    </header>
  `;
}

/** Returns the tone and text of the headline for a problem. */
const problemVerdict = (problem, tolerance) => [
  problem.severity === "critical" ? "bad" : "warn",
  [problem.text, remainingTolerance(problem, tolerance)].filter(Boolean).join(". "),
];

function flowVerdict(flowing, waiting) {
  if (flowing) {
    return ["good", "Mail is flowing"];
  }
  return ["plain", waiting > 0 ? `Nothing was delivered in the last ${RECENT_MINUTES} minutes` : "No mail at present"];
}

function Figures({ traffic, day }) {
  return html`
    <dl class="figures">
      ${RESULTS.map(
        ([name, label, color]) => html`
          <div style=${{ "--figure": `var(${color})` }}>
            <dt>${label}</dt>
            <dd><b>${compact(traffic.last[name])}</b> per minute</dd>
            ${day && html`<dd class="muted" title=${number(day[name])}>${compact(day[name])} in 24 hours</dd>`}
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
          <tr><th>Zone</th><th class="number">Queued</th><th class="number">Active</th><th class="number">Deferred</th><th class="number">Held</th></tr>
        </thead>
        <tbody>
          ${zones.map(
            (zone) => html`
              <tr>
                <th>
                  <a href=${link(["zones", zone.name])}>${zone.name}</a>
                  ${zone.suspension && html` <${State} value="suspended" />`} ${zone.unserved && html` <${State} value="not served" />`}
                </th>
                ${Object.entries({ queued: zone.queued, active: zone.active, deferred: zone.deferred, held: zone.held }).map(
                  ([state, count]) => html`
                    <td class="number">
                      ${count ? html`<a href=${link(["deliveries"], { zone: zone.name, state })}>${number(count)}</a>` : "0"}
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
