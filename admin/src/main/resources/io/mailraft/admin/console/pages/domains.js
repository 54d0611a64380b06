// Sender domains: checks, DKIM keys and DNS records.
import { useState } from "preact/hooks";
import { paths, post, remove } from "../api.js";
import { useCall } from "../live.js";
import { useStatistics } from "../report.js";
import { link, open } from "../router.js";
import { Choice, CopyButton, DialogButton, Empty, Field, Problem, Result, State, Table, Text, Time, html, useAction, useRole } from "../ui.js";

const ALGORITHMS = [
  ["rsa", "RSA, for all receivers"],
  ["ed25519", "Ed25519, in addition to RSA"],
];

export function Domains() {
  const call = useCall(paths.keys());
  const used = (useStatistics({ by: "domain" }).data?.rows ?? []).map((row) => row.name).filter(Boolean);
  const [name, setName] = useState("");
  const show = (event) => {
    event.preventDefault();
    open(link(["domains", name.trim().toLowerCase()]));
  };
  return html`
    <h1>Domains</h1>
    <form class="toolbar" onSubmit=${show}>
      <${Field} label="Sender domain" placeholder="example.com" value=${name} onInput=${setName} required />
      <button class="primary">Check</button>
    </form>
    <${Result} call=${call}>${(data) => html`<${DomainTable} keys=${data.keys} used=${used} />`}<//>
  `;
}

/** @param used sender domains of recent mail, which can lack keys */
function DomainTable({ keys, used }) {
  const domains = new Map([...used.map((domain) => [domain, []]), ...Map.groupBy(keys, (key) => key.domain)]);
  if (domains.size === 0) {
    return html`<${Empty}>No domain has a DKIM key yet. Check a domain to create one.<//>`;
  }
  return html`
    <${Table} label="Sender domains">
      <thead><tr><th>Domain</th><th>Keys</th><th>DNS records</th></tr></thead>
      <tbody>
        ${[...domains].map(
          ([domain, items]) => html`
            <tr key=${domain}>
              <th><a href=${link(["domains", domain])}><${Text} value=${domain} /></a></th>
              <td>${items.length === 0 && "none"}${items.map((key) => html`<span class="item">${key.selector} <${State} value=${key.state} /></span>`)}</td>
              <td>${[...new Set(items.map((key) => key.record).filter(Boolean))].join(", ")}</td>
            </tr>
          `,
        )}
      </tbody>
    <//>
  `;
}

export function Domain({ name }) {
  const check = useCall(paths.domainCheck(name));
  const keys = useCall(paths.keys({ domain: name }));
  return html`
    <p class="back"><a href=${link(["domains"])}>Domains</a></p>
    <h1><${Text} value=${name} /></h1>
    <p class="actions"><a href=${link(["deliverability"], { domain: name })}>Deliverability</a></p>
    <section aria-labelledby="checks">
      <h2 id="checks">Requirements of receivers</h2>
      ${!check.data && !check.error && html`<p class="muted">The check takes up to 8 seconds.</p>`}
      <${Result} call=${check}>${(data) => html`<${Findings} findings=${data.checks} />`}<//>
      <p><button type="button" onClick=${check.reload}>Check again</button></p>
    </section>
    <section aria-labelledby="keys">
      <h2 id="keys">DKIM keys</h2>
      <${Result} call=${keys}>${(data) => html`<${Keys} domain=${name} keys=${data.keys} onChange=${keys.reload} />`}<//>
    </section>
  `;
}

const ORDER = ["fail", "warn", "pass"];

const Findings = ({ findings }) => html`
  <ul class="findings">
    ${findings
      .toSorted((one, other) => ORDER.indexOf(one.status) - ORDER.indexOf(other.status))
      .map(
        (finding) => html`
          <li>
            <${State} value=${finding.status} />
            <div>
              <p><b>${finding.topic}</b> <${Text} value=${finding.text} /></p>
              ${finding.consequence && html`<p><${Text} value=${finding.consequence} /></p>`}
              ${finding.remedy && html`<p class="record"><code><${Text} value=${finding.remedy} /></code> <${CopyButton} text=${finding.remedy} label=${`Copy the remedy for ${finding.topic}`} /></p>`}
            </div>
          </li>
        `,
      )}
  </ul>
`;

function Keys({ domain, keys, onChange }) {
  const allowed = useRole("ADMIN");
  const { running, error, run } = useAction();
  const change = (action) => async () => {
    await run(action);
    onChange();
  };
  return html`
    ${keys.length === 0 && html`<${Empty}>Mail of this domain is not signed.<//>`}
    ${keys.map(
      (key) => html`
        <article class="key" key=${key.selector}>
          <h3>${key.selector} <span class="muted">${key.algorithm}</span> <${State} value=${key.state} /></h3>
          <dl class="facts">
            <div><dt>Name</dt><dd class="record"><code>${key.recordName}</code> <${CopyButton} text=${key.recordName} label=${`Copy the record name of ${key.selector}`} /></dd></div>
            <div><dt>TXT record</dt><dd class="record"><code>${key.recordText}</code> <${CopyButton} text=${key.recordText} label=${`Copy the record text of ${key.selector}`} /></dd></div>
            <div><dt>Last check</dt><dd><${Text} value=${key.record || "not checked yet"} /></dd></div>
            <div><dt>Created</dt><dd><${Time} at=${key.createdMillis} /></dd></div>
          </dl>
          ${allowed && html`<${RemoveKeyButton} keyInfo=${key} onDone=${onChange} />`}
        </article>
      `,
    )}
    <${Problem} error=${error} />
    ${allowed &&
    html`
      <p class="actions">
        <${NewKeyButton} domain=${domain} onDone=${onChange} />
        ${keys.some((key) => key.state === "signing") &&
        html`<button type="button" disabled=${running} onClick=${change(() => post(paths.rotateKeys(domain)))}>Create successors</button>`}
      </p>
    `}
  `;
}

function NewKeyButton({ domain, onDone }) {
  const [algorithm, setAlgorithm] = useState("rsa");
  const [selector, setSelector] = useState("");
  const create = () => post(paths.keys(), { domain, selector: selector.trim(), algorithm });
  return html`
    <${DialogButton} text="New key" title="New DKIM key" submit="Create key" action=${create} onDone=${onDone}>
      <p>The key signs as soon as its DNS record is visible.</p>
      <${Choice} label="Algorithm" value=${algorithm} options=${ALGORITHMS} onChange=${setAlgorithm} />
      <${Field} label="Selector" hint="Empty: a new one with the date" value=${selector} onInput=${setSelector} />
    <//>
  `;
}

const RemoveKeyButton = ({ keyInfo: { domain, selector, state }, onDone }) => html`
  <${DialogButton}
    text="Remove"
    label=${`Remove key ${selector}`}
    title=${`Remove key ${selector}`}
    submit="Remove key"
    tone="small"
    action=${() => remove(paths.key(domain, selector))}
    onDone=${onDone}
  >
    <p>${state === "signing" ? "This key signs mail. Without another key, mail of the domain is not signed any more." : "The key is deleted."}</p>
  <//>
`;
