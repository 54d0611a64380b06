// Problems that prevent or delay mail, each with its cause, its remedy and links to what is concerned.
import { useContext } from "preact/hooks";
import { MoveButton } from "./operations.js";
import { link } from "./router.js";
import { toSelection } from "./selection.js";
import { SuspensionButton } from "./suspension.js";
import { Cluster, Empty, Text, Time, html, plural, toneOf, useSteadyRows } from "./ui.js";

const identity = (problem) =>
  [problem.kind, problem.zone, problem.site, problem.source, problem.domain, problem.node, problem.kind === "notice" && problem.text].join("|");

export function ProblemList({ problems }) {
  const [rows, hover] = useSteadyRows(problems, identity);
  if (rows.length === 0) {
    return html`<${Empty}>No problems.<//>`;
  }
  return html`
    <ul class="problems" ...${hover}>
      ${rows.map((problem) => html`<${ProblemItem} key=${identity(problem)} problem=${problem} />`)}
    </ul>
  `;
}

function ProblemItem({ problem }) {
  const { suspensions } = useContext(Cluster);
  const target = suspensionOf(problem);
  const isSuspended = suspensions.some((item) => item.kind === target?.kind && item.name === target?.name);
  return html`
    <li class="${toneOf(problem.severity)} ${problem.gone ? "gone" : ""}">
      <h3>
        <span class="state ${toneOf(problem.severity)}">${problem.gone ? "solved" : problem.severity}</span> <${Text} value=${problem.text} />
      </h3>
      ${problem.cause && html`<p><${Text} class="reply" value=${problem.cause} /></p>`}
      ${problem.remedy && html`<p>${problem.remedy}</p>`}
      <p class="actions">
        ${problem.sinceMillis > 0 && html`<span class="muted">Started <${Time} at=${problem.sinceMillis} /></span>`}
        ${hasDeliveries(problem) && html`<a href=${link(["deliveries"], selectionOf(problem))}>${deliveriesText(problem)}</a>`}
        ${pagesOf(problem).map(([text, href]) => html`<a href=${href}>${text}</a>`)}
        ${canMove(problem) && html`<${MoveButton} text="Move mail" selection=${toSelection(selectionOf(problem))} />`}
        ${target && (target.suspended || !isSuspended) && html`<${SuspensionButton} ...${target} />`}
      </p>
    </li>
  `;
}

const REFUSALS = ["source-blocked", "site-refuses", "automatic-action"];

/** The cluster does not count the deliveries of all problems. */
const hasDeliveries = ({ kind, deliveries }) => deliveries > 0 || REFUSALS.includes(kind);

const deliveriesText = ({ deliveries }) =>
  deliveries > 0 ? `${plural(deliveries, "delivery", "deliveries")} waiting` : "Waiting deliveries";

/** Another zone has other addresses. */
const canMove = ({ kind }) => ["source-blocked", "site-refuses", "zone-unserved"].includes(kind);

/** Filters that select the deliveries that wait because of a problem. */
const selectionOf = ({ zone, site, source, kind, domain }) => ({
  zone,
  site,
  // Mail that waits because all sources are blocked has no source any more.
  source: site ? "" : source,
  domain: kind === "domain-check" ? "" : domain,
  category: kind === "signing-failed" ? "signing_failed" : "",
});

function pagesOf({ kind, zone, site, domain }) {
  if (kind === "domain-check" && domain) {
    return [["Check result", link(["domains", domain])]];
  }
  if (kind === "webhook") {
    return [["Webhooks", link(["settings", "webhooks"])]];
  }
  const pages = [];
  if (site) {
    pages.push(["Site details", link(["sites", site], { zone })]);
  } else if (zone) {
    pages.push(["Zone details", link(["zones", zone])]);
  }
  return pages;
}

/** Returns what can be suspended or resumed because of a problem. */
function suspensionOf({ kind, zone, domain, site, source }) {
  if (kind === "source-blocked" && source) {
    return { kind: "source", name: source, suspended: false };
  }
  if (kind === "suspended") {
    const [scope, name] = Object.entries({ zone, domain, site, source }).find(([, value]) => value) ?? [];
    return scope && { kind: scope, name, suspended: true };
  }
  return undefined;
}
