// Sender domains: owners, checks, DKIM keys and DNS records.
import { useState } from "preact/hooks";
import { paths, post, put, remove } from "../api.js";
import { useCall } from "../live.js";
import { useStatistics } from "../report.js";
import { link, open } from "../router.js";
import { Check, Choice, CopyButton, Dialog, DialogButton, DialogButtons, Empty, Field, Notices, Problem, Result, State, Table, Text, Time, html, list, useAction, useRole } from "../ui.js";

const ALGORITHMS = [
  ["rsa", "RSA, for all receivers"],
  ["ed25519", "Ed25519, in addition to RSA"],
];

export function Domains() {
  const [cursor, setCursor] = useState("");
  const [notices, setNotices] = useState([]);
  const call = useCall(paths.domains({ cursor }));
  const onAdded = (domain) => {
    setNotices(domain.notices);
    call.reload();
    if (domain.notices.length === 0) {
      open(link(["domains", domain.name]));
    }
  };
  const used = (useStatistics({ by: "sender-domain" }).data?.rows ?? []).map((row) => row.name).filter(Boolean);
  const [name, setName] = useState("");
  const show = (event) => {
    event.preventDefault();
    open(link(["domains", name.trim().toLowerCase()]));
  };
  return html`
    <h1>Domains</h1>
    <p class="actions"><${DomainButton} onDone=${onAdded} /></p>
    <${Notices} items=${notices} />
    <form class="toolbar" onSubmit=${show}>
      <${Field} label="Sender domain" placeholder="example.com" value=${name} onInput=${setName} required />
      <button>Check</button>
    </form>
    <${Result} call=${call}>${(data) => html`<${DomainTable} domains=${data.domains} used=${cursor || data.next ? [] : used} />`}<//>
    ${call.data?.next && html`<p><button type="button" onClick=${() => setCursor(call.data.next)}>Next page</button></p>`}
  `;
}

const owners = (domain) => domain.accounts.join(", ") || (domain.state === "active" ? "the operator" : "none");

/**
 * @param used sender domains of recent mail, which the cluster may not have
 * @param brief whether the owners are left out
 */
export function DomainTable({ domains, used, brief }) {
  const others = used.filter((name) => !domains.some((domain) => ("." + name).endsWith("." + domain.name)));
  const rows = [...domains, ...others.map((name) => ({ name, state: "not added", accounts: [], keys: [] }))];
  if (rows.length === 0) {
    return html`<${Empty}>No domains yet. Add one to sign its mail.<//>`;
  }
  return html`
    <${Table} label="Sender domains">
      <thead><tr><th>Domain</th><th>State</th>${!brief && html`<th>Owners</th>`}<th>Keys</th><th>DKIM records</th></tr></thead>
      <tbody>
        ${rows.map(
          (domain) => html`
            <tr>
              <th><a href=${link(["domains", domain.name])}><${Text} value=${domain.name} /></a></th>
              <td><${State} value=${domain.state} /></td>
              ${!brief && html`<td><${Text} value=${owners(domain)} /></td>`}
              <td>${domain.keys.length === 0 && "none"}${domain.keys.map((key) => html`<span class="item">${key.selector} <${State} value=${key.state} /></span>`)}</td>
              <td>${[...new Set(domain.keys.map((key) => key.recordCheck).filter(Boolean))].join(", ")}</td>
            </tr>
          `,
        )}
      </tbody>
    <//>
  `;
}

/** Button for admins. Its dialog exists only while it is open, so that it keeps no abandoned input. */
function AdminButton({ text, tone, dialog: Content, ...properties }) {
  const [shown, setShown] = useState(false);
  return (
    useRole("ADMIN") &&
    html`
      <button type="button" class=${tone} aria-haspopup="dialog" onClick=${() => setShown(true)}>${text}</button>
      ${shown && html`<${Content} ...${properties} onClose=${() => setShown(false)} />`}
    `
  );
}

/**
 * @param initial content of the fields; undefined while it is loaded
 * @param save `(form)` makes the call
 * @param children `(field)` returns the fields; `field(name)` returns the properties of one
 */
function FormDialog({ title, submit = "Save", initial, save, onDone, onClose, children }) {
  const [typed, setTyped] = useState({});
  const { running, error, run } = useAction();
  const form = { ...initial, ...typed };
  const field = (key) => ({ value: form[key], onInput: (value) => setTyped((last) => ({ ...last, [key]: value })) });
  const act = async () => {
    const result = await run(() => save(form));
    if (result) {
      onClose();
      onDone(result);
    }
  };
  return html`
    <${Dialog} title=${title} onClose=${onClose} onSubmit=${act}>
      ${children(field)}
      <${Problem} error=${error} />
      <${DialogButtons} submit=${submit} disabled=${running || !initial} onClose=${onClose} />
    <//>
  `;
}

const Settings = ({ field }) => html`
  <${Field} label="Owners" hint="Accounts that can send from it; * for all. Open mail of an account that loses it fails" ...${field("accounts")} />
  <${Check} label="Share it: a new owner can send and sign mail in the name of another account" ...${field("share")} />
  <${Field} label="Return path domain" hint="A subdomain for bounces; empty: the default" ...${field("returnPathDomain")} />
`;

/** Adds a domain. */
export const DomainButton = (properties) => html`<${AdminButton} text="Add domain" tone=${properties.owner ? "small" : "primary"} dialog=${AddDialog} ...${properties} />`;

function AddDialog({ name = "", owner = "", ...properties }) {
  const save = (form) =>
    post(paths.domains(), {
      name: form.name.trim(),
      owners: form.accounts.trim() ? { accounts: list(form.accounts) } : undefined,
      returnPathDomain: form.returnPathDomain.trim() || undefined,
      share: form.share || undefined,
    });
  return html`
    <${FormDialog} title="Add domain" initial=${{ name, accounts: owner, share: false, returnPathDomain: "" }} save=${save} ...${properties}>
      ${(field) => html`
        <${Field} label="Name" hint="It includes its subdomains" ...${field("name")} required autofocus />
        <${Settings} field=${field} />
      `}
    <//>
  `;
}

/** Reads the domain again, and sends only what the user has changed. */
function EditDialog({ name, ...properties }) {
  const call = useCall(paths.domain(name));
  const initial = call.data && { accounts: call.data.accounts.join(", "), share: false, returnPathDomain: call.data.returnPathDomain };
  const save = (form) => {
    const [before, after] = [initial, form].map(({ accounts }) => list(accounts));
    const returnPathDomain = form.returnPathDomain.trim();
    return put(paths.domain(name), {
      addOwners: after.filter((owner) => !before.includes(owner)),
      removeOwners: before.filter((owner) => !after.includes(owner)),
      returnPathDomain: returnPathDomain === initial.returnPathDomain ? undefined : returnPathDomain,
      share: form.share || undefined,
    });
  };
  return html`
    <${FormDialog} title="Edit domain" initial=${initial} save=${save} ...${properties}>
      ${(field) => html`<${Result} call=${call}>${() => html`<${Settings} field=${field} />`}<//>`}
    <//>
  `;
}

export function Domain({ name }) {
  const check = useCall(paths.domainCheck(name));
  const call = useCall(paths.domain(name));
  const [notices, setNotices] = useState([]);
  const onChange = (result) => {
    setNotices(result?.notices ?? []);
    call.reload();
    check.reload();
  };
  return html`
    <p class="back"><a href=${link(["domains"])}>Domains</a></p>
    <h1><${Text} value=${name} /></h1>
    <p class="actions"><a href=${link(["deliverability"], { "sender-domain": name })}>Deliverability</a></p>
    <${Notices} items=${notices} />
    ${call.error?.status === 404 || call.data?.state === "removed"
      ? html`<p>The cluster does not have this domain.</p><p class="actions"><${DomainButton} name=${name} onDone=${onChange} /></p>`
      : html`<${Result} call=${call}>${(domain) => html`<${Details} domain=${domain} onChange=${onChange} />`}<//>`}
    <section aria-labelledby="checks">
      <h2 id="checks">Requirements of receivers</h2>
      ${!check.data && !check.error && html`<p class="muted">The check takes up to 8 seconds.</p>`}
      <${Result} call=${check}>${(data) => html`<${Findings} findings=${data.checks} />`}<//>
      <p><button type="button" onClick=${() => onChange()}>Check again</button></p>
    </section>
  `;
}

const Details = ({ domain, onChange }) => html`
  <dl class="facts">
    <div><dt>State</dt><dd><${State} value=${domain.state} /></dd></div>
    <div><dt>Owners</dt><dd><${Text} value=${owners(domain)} /></dd></div>
    <div><dt>Return paths</dt><dd>${domain.returnPathDomain || "default"}${domain.returnPathDomain && !domain.returnPathInUse && " (waits for its records)"}</dd></div>
  </dl>
  <${Notices} items=${domain.notices} />
  ${useRole("ADMIN") &&
  html`
    <p class="actions">
      ${domain.state !== "pending" && html`<${AdminButton} text="Edit domain" dialog=${EditDialog} name=${domain.name} onDone=${onChange} />`}
      <${DialogButton} text="Remove domain" title="Remove domain" submit="Remove" destructive action=${() => remove(paths.domain(domain.name))} onDone=${onChange}>
        <p>Its DKIM keys are deleted, and no account can send from it. Its open mail leaves unsigned.</p>
      <//>
    </p>
  `}
  <section aria-labelledby="records">
    <h2 id="records">DNS records</h2>
    <ul class="findings records">
      ${domain.records.map(
        (record) => html`
          <li>
            <${State} value=${record.status} />
            <div>
              <p><b>${record.purpose}</b> ${record.type}${record.priority > 0 && `, priority ${record.priority}`}</p>
              <p class="record"><code>${record.name}</code> <${CopyButton} text=${record.name} label=${`Copy the name ${record.name}`} /></p>
              <p class="record"><code><${Text} value=${record.value} /></code> <${CopyButton} text=${record.value} label=${`Copy the value for ${record.name}`} /></p>
            </div>
          </li>
        `,
      )}
    </ul>
    <p>All records as a zone file: <${CopyButton} text=${domain.zoneFile} label="Copy the zone file" /></p>
  </section>
  ${domain.state !== "pending" &&
  html`
    <section aria-labelledby="keys">
      <h2 id="keys">DKIM keys</h2>
      <${Keys} domain=${domain.name} keys=${domain.keys} onChange=${onChange} />
    </section>
  `}
`;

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
            <div><dt>Last check</dt><dd><${Text} value=${key.recordCheck || "not checked yet"} /></dd></div>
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
        <${AdminButton} text="New key" dialog=${NewKeyDialog} domain=${domain} onDone=${onChange} />
        ${keys.some((key) => key.state === "signing") &&
        html`<button type="button" disabled=${running} onClick=${change(() => post(paths.rotateKeys(domain)))}>Create successors</button>`}
      </p>
    `}
  `;
}

function NewKeyDialog({ domain, ...properties }) {
  const create = ({ selector, algorithm }) => post(paths.keys(), { domain, selector: selector.trim(), algorithm, existingDomain: true });
  return html`
    <${FormDialog} title="New DKIM key" submit="Create key" initial=${{ algorithm: "rsa", selector: "" }} save=${create} ...${properties}>
      ${(field) => html`
        <p>The key signs as soon as its DNS record is visible.</p>
        <${Choice} label="Algorithm" options=${ALGORITHMS} ...${field("algorithm")} />
        <${Field} label="Selector" hint="Empty: a new one with the date" ...${field("selector")} />
      `}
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
