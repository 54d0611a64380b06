// Nodes: their state, the zones and sources that they serve, and draining.
import { useContext } from "preact/hooks";
import { paths, post } from "../api.js";
import { useCall } from "../live.js";
import { Changes, ObjectHeader } from "../object.js";
import { ProblemList } from "../problems.js";
import { Restrictions } from "../restrictions.js";
import { link } from "../router.js";
import { Cluster, DialogButton, Empty, ReasonButton, Result, State, Table, Text, Time, html, plural, useRole } from "../ui.js";
import { SiteTabs } from "./sites.js";
import { SourceTable, sourcesOf } from "./sources.js";

const stateOf = (node) => (node.faults.length > 0 ? "sick" : !node.live ? (node.unknown ? "unknown" : "down") : node.drain ? "draining" : "up");

export function NodeTable() {
  const { nodes, node: own } = useContext(Cluster);
  return html`
    <${Table} label="Nodes">
      <thead>
        <tr><th>Node</th><th>State</th><th>Version</th><th>Addresses</th></tr>
      </thead>
      <tbody>
        ${nodes.map(
          (node) => html`
            <tr key=${node.name}>
              <th><a href=${link(["nodes", node.name])}>${node.name}</a></th>
              <td><${State} value=${stateOf(node)} /> ${node.faults.join(", ").replaceAll("-", " ")}</td>
              <td>${node.version}${node.name === own && html` <span class="muted">this node</span>`}</td>
              <td>
                ${node.sources.join(", ")}
                ${node.absentSources.length > 0 && html` <span class="muted">absent: ${node.absentSources.join(", ")}</span>`}
              </td>
            </tr>
          `,
        )}
      </tbody>
    <//>
  `;
}

export const Nodes = () => html`<h1>Sending</h1><${SiteTabs} page="nodes" /><${NodeTable} />`;

export function Node({ name }) {
  const cluster = useContext(Cluster);
  const problems = useCall(paths.problems(), true);
  const node = cluster.nodes.find((item) => item.name === name);
  if (!node) {
    return html`<h1><${Text} value=${name} /></h1><${Empty}>${cluster.nodes.length > 0 ? "The cluster has no such node." : "Loading…"}<//>`;
  }
  const sources = sourcesOf(cluster, name);
  const isOwn = (source) => sources.includes(source) || source === name || source === "node " + name;
  const shares = cluster.zones.flatMap((zone) => zone.servers.filter((server) => server.node === name).map((server) => [zone.name, server]));
  return html`
    <${ObjectHeader} kind="Node" name=${name} state=${stateOf(node)} back=${["Nodes", ["nodes"]]}>
      <${DrainButton} node=${node} onDone=${cluster.reload} />
    <//>
    ${node.drain &&
    html`
      <p class="notice" role="status">
        Drained by <${Text} value=${node.drain.author} /> <${Time} at=${node.drain.sinceMillis} />: <${Text} value=${node.drain.reason} />.${" "}
        ${node.drain.stopObstacle ? `Do not stop it: ${node.drain.stopObstacle}.` : node.drain.done ? "It can be stopped now." : "It is finishing its work."}
      </p>
    `}
    <dl class="facts">
      <div><dt>Version</dt><dd>${node.version || "unknown"}</dd></div>
      <div><dt>SMTP</dt><dd>${node.smtp.join(", ") || "unknown"}</dd></div>
      <div><dt>HTTP</dt><dd>${node.http || "unknown"}</dd></div>
      <div>
        <dt>Zones</dt>
        <dd>
          ${shares.length === 0 && "none"}
          ${shares.map(([zone, server]) => html`<span class="item"><a href=${link(["zones", zone])}>${zone}</a>${server.unlimited ? "" : `, ${plural(server.connections, "connection")}`}</span> `)}
        </dd>
      </div>
    </dl>
    <section aria-labelledby="problems">
      <h2 id="problems">Problems</h2>
      <${Result} call=${problems}>${(data) => html`<${ProblemList} problems=${data.problems.filter((problem) => problem.node === name)} />`}<//>
    </section>
    <${Restrictions} suspension=${(item) => item.kind === "source" && isOwn(item.name)} action=${(item) => isOwn(item.source)} />
    <section aria-labelledby="sources">
      <h2 id="sources">Sources</h2>
      <${SourceTable} names=${sources} />
    </section>
    <${Changes} name=${name} />
  `;
}

function DrainButton({ node, onDone }) {
  if (!useRole("OPERATE")) {
    return null;
  }
  return node.drain
    ? html`
        <${DialogButton} text="End draining" action=${() => post(paths.node(node.name, "undrain"))} onDone=${onDone}>
          <p>The node delivers mail again.</p>
        <//>
      `
    : html`
        <${ReasonButton}
          text="Drain node"
          explanation="The node finishes its attempts and hands its work to the others, so that it can be stopped. It still accepts mail."
          action=${(reason) => post(paths.node(node.name, "drain"), { reason })}
          onDone=${onDone}
        />
      `;
}
