// Forms for an account, its quota and its API keys.
import { useState } from "preact/hooks";
import { patch, paths, post, put, remove } from "../api.js";
import { useCall } from "../live.js";
import { ActionsHeader, Check, Choice, DialogButton, Empty, Field, SecretDialog, Table, Text, Time, html, list } from "../ui.js";

const ROLES = {
  SEND: "Send: submits messages, and reads their state",
  MANAGE: "Manage: also the mail, keys, domains and webhooks of its account",
  READ: "Read: reads all messages and the state of the cluster",
  OPERATE: "Operate: changes all messages, suspends and resumes",
  ADMIN: "Admin: changes the configuration, accounts and nodes",
};

const DAY_MILLIS = 86400000;

/** Last day (UTC) before a time, and the end of such a day. */
const lastDay = (millis) => (millis > 0 ? new Date(millis - 1).toISOString().slice(0, 10) : "");
const endOf = (date) => (date ? Date.parse(date) + DAY_MILLIS : 0);

export const roleNames = (roles) => roles.map((role) => role.toLowerCase()).join(", ");

const isSame = (one, other) => JSON.stringify(one) === JSON.stringify(other);

/**
 * Returns the content of a form, the properties of its fields, and the names of those that the user has changed.
 * `start` begins with the account as it is now, which is `seen` from then on.
 */
function useForm(initialOf, account) {
  const [{ seen, typed }, setState] = useState({ seen: account, typed: {} });
  const initial = initialOf(seen);
  const form = { ...initial, ...typed };
  const field = (name) => ({ value: form[name], onInput: (value) => setState((last) => ({ ...last, typed: { ...last.typed, [name]: value } })) });
  const edited = Object.keys(typed).filter((name) => !isSame(typed[name], initial[name]));
  return { form, field, edited, seen, start: () => setState({ seen: account, typed: {} }) };
}

/** Changes only these settings of an account, and only if they are still as the user has seen them. */
async function change(seen, settings, password, onConflict) {
  const fields = Object.keys(settings);
  if (fields.length === 0 && !password) {
    return {};
  }
  const expected = Object.fromEntries(fields.map((name) => [name, seen[name]]));
  try {
    return await patch(paths.account(seen.name), { account: { ...settings, id: seen.id }, fields, expected, password });
  } catch (error) {
    if (error.status === 409) {
      onConflict();
    }
    throw error;
  }
}

export const RemoveAccountButton = ({ account, onDone }) => html`
  <${DialogButton} text="Remove account" destructive action=${() => remove(paths.account(account.name, { id: account.id }))} onDone=${onDone}>
    <p>The account <${Text} value=${account.name} /> and its API keys stop working at once. Its domains are closed, and its open mail is held. Its webhooks and suppression entries are deleted.</p>
  <//>
`;

/** Units of a quota, with their labels and examples. */
const UNITS = { recipients: ["Recipients", "1000/hour, 10000/day"], messages: ["Messages", "500/hour"], bytes: ["Size", "2GiB/day"] };

function quotaForm({ quota }) {
  const limits = (unit) => quota.filter((item) => item.startsWith(unit + "=")).map((item) => item.slice(unit.length + 1));
  return { unlimited: quota.includes("unlimited"), ...Object.fromEntries(Object.keys(UNITS).map((unit) => [unit, limits(unit).join(", ")])) };
}

export function QuotaButton({ account, onDone }) {
  const { form, field, edited, seen, start } = useForm(quotaForm, account);
  const others = seen.quota.filter((item) => item !== "unlimited" && !(item.split("=")[0] in UNITS));
  const quota = form.unlimited ? ["unlimited"] : Object.keys(UNITS).flatMap((unit) => list(form[unit]).map((limit) => `${unit}=${limit}`));
  const save = () => change(seen, edited.length > 0 ? { quota: [...quota, ...others] } : {}, "", onDone);
  return html`
    <${DialogButton} text="Change quota" submit="Save" tone="small" action=${save} onOpen=${start} onDone=${onDone}>
      <p>Above a limit, new mail is refused for now. An empty field has the limit of the cluster document.</p>
      ${Object.entries(UNITS).map(([unit, [label, example]]) => html`<${Field} label=${label} hint=${"Like " + example} disabled=${form.unlimited} ...${field(unit)} />`)}
      <${Check} label="Unlimited, whatever the cluster document says" ...${field("unlimited")} />
    <//>
  `;
}

function RemoveKeyButton({ account, id, onDone }) {
  const { form, field, start } = useForm(() => ({ keep: false, domains: false }));
  const options = form.keep ? { keepCreated: true } : form.domains ? { removeDomains: true } : {};
  return html`
    <${DialogButton} text="Remove" label=${`Remove API key ${id}`} title="Remove API key" submit="Remove key" tone="small" action=${() => remove(paths.accountKey(account, id, options))} onOpen=${start} onDone=${onDone}>
      <p>Applications with the key <code>${id}</code> cannot log in any more.</p>
      <${Creations} account=${account} id=${id} keep=${field("keep")} removeDomains=${field("domains")} />
    <//>
  `;
}

function Creations({ account, id, keep, removeDomains }) {
  const created = useCall(paths.account(account)).data?.keys.find((key) => key.id === id)?.hasCreated ?? [];
  const domains = created.filter((item) => item.startsWith("domain "));
  const others = created.filter((item) => !domains.includes(item));
  return html`
    ${others.length > 0 &&
    html`
      <p>The keys and webhooks that it has created are removed, too: <${Text} value=${others.join(", ")} /></p>
      <${Check} label="Keep them, because the key has not leaked" ...${keep} />
    `}
    ${domains.length > 0 &&
    html`
      <p>The domains that it has added stay: <${Text} value=${domains.map((item) => item.slice("domain ".length)).join(", ")} /></p>
      ${!keep.value && html`<${Check} label="Remove them with their DKIM keys, which stops their mail" ...${removeDomains} />`}
    `}
  `;
}

function NewKeyButton({ account, onDone }) {
  const [created, setCreated] = useState();
  const { form, field, start } = useForm(() => ({ name: "", role: "SEND", domains: "", networks: "", date: "", ses: false }));
  const done = (response) => {
    setCreated(response);
    onDone();
  };
  const add = () =>
    post(paths.accountKeys(account.name), { accountId: account.id, name: form.name, roles: [form.role], domains: list(form.domains), networks: list(form.networks), untilMillis: endOf(form.date), ...(form.ses && { ses: true }) });
  return html`
    <${DialogButton} text="New key" title="New API key" submit="Create key" tone="small" action=${add} onOpen=${start} onDone=${done}>
      <${Field} label="Purpose" ...${field("name")} maxlength="100" required autofocus />
      <${Choice} label="Role" options=${Object.entries(ROLES)} ...${field("role")} />
      <${Field} label="Only these domains" hint="Empty: those of the account" ...${field("domains")} />
      <${Field} label="Only these networks" hint="Like 192.0.2.0/24; empty: those of the account" ...${field("networks")} />
      <${Field} label="Last day" type="date" hint="Empty: the key does not expire" ...${field("date")} />
      <${Check} label="SES key: only for the SDKs of Amazon SES" ...${field("ses")} />
    <//>
    ${created &&
    html`
      <${SecretDialog} title=${created.key.ses ? "New SES key" : "New API key"} value=${created.secret} onClose=${() => setCreated(undefined)}>
        ${created.key.ses ? html`This is the secret access key. The access key id is <code>${created.key.id}</code>.` : "The key is also a password for SMTP."}
      <//>
    `}
  `;
}

export const Keys = ({ account, onChange }) => html`
  <section aria-labelledby="keys">
    <header class="actions"><h2 id="keys">API keys</h2><${NewKeyButton} account=${account} onDone=${onChange} /></header>
    ${account.keys.length === 0
      ? html`<${Empty}>${account.password ? "It logs in with its password only." : "It cannot log in without a key or a password."}<//>`
      : html`
          <${Table} label="Keys of the account">
            <thead><tr><th>Key</th><th>Purpose</th><th>Roles</th><th>Only for</th><th>Expires</th><${ActionsHeader} /></tr></thead>
            <tbody>
              ${account.keys.map(
                (key) => html`
                  <tr key=${key.id}>
                    <th><code>${key.id}</code>${key.ses && " (SES)"}</th>
                    <td><${Text} value=${key.name} /></td>
                    <td>${roleNames(key.roles)}</td>
                    <td>${[...key.domains, ...key.networks].join(", ")}</td>
                    <td>${key.untilMillis > 0 ? html`<${Time} at=${key.untilMillis} />` : "never"}</td>
                    <td class="actions"><${RemoveKeyButton} account=${account.name} id=${key.id} onDone=${onChange} /></td>
                  </tr>
                `,
              )}
            </tbody>
          <//>
        `}
  </section>
`;

const accountForm = (account) => ({
  name: account?.name ?? "",
  password: "",
  roles: account?.roles ?? ["MANAGE"],
  domains: "",
  share: false,
  zones: (account?.zones ?? []).join(", "),
  networks: (account?.networks ?? []).join(", "),
  untilMillis: lastDay(account?.untilMillis),
  trustRouting: account?.trustRouting ?? false,
  anyDomain: account?.anyDomain ?? false,
  ownZone: account?.ownZone ?? "",
  foreignFrom: account?.foreignFrom ?? false,
  weight: String(account?.weight || 1),
  priority: account?.priority || "normal",
  keepComplaints: account?.keepComplaints ?? false,
});

/** Changes an account, or adds one if none is given. */
export function AccountButton({ text, account, onDone }) {
  const { form, field, edited, seen, start } = useForm(accountForm, account);
  const save = () => {
    const { name, password, domains, share, ...fields } = form;
    const settings = {
      ...fields,
      zones: list(form.zones),
      networks: list(form.networks),
      untilMillis: endOf(form.untilMillis),
      ownZone: form.ownZone.trim(),
      weight: Number(form.weight),
    };
    return seen
      ? change(seen, Object.fromEntries(Object.entries(settings).filter(([key]) => edited.includes(key))), password, onDone)
      : put(paths.account(name), { account: { ...settings, domains: list(domains) }, password, share, create: true });
  };
  const toggle = (role) => (checked) => field("roles").onInput(checked ? [...form.roles, role] : form.roles.filter((item) => item !== role));
  return html`
    <${DialogButton} text=${text} submit="Save" tone=${account ? undefined : "primary"} action=${save} onOpen=${start} onDone=${onDone}>
      <${Field} label="Name" ...${field("name")} required disabled=${Boolean(account)} autofocus />
      ${!account && html`<${Field} label="Sender domains" hint="Domains that it owns; its page adds more" ...${field("domains")} />`}
      ${form.domains && html`<${Check} label="Share them with their owners" ...${field("share")} />`}
      <${Field} label="Password" type="password" autocomplete="new-password" hint=${account ? "Empty: unchanged" : "Empty: only API keys can log in"} ...${field("password")} />
      <fieldset>
        <legend>Roles</legend>
        ${Object.entries(ROLES).map(([role, description]) => html`<${Check} label=${description} value=${form.roles.includes(role)} onInput=${toggle(role)} />`)}
      </fieldset>
      <details open=${Boolean(account)}>
        <summary>Zones, priority and rights</summary>
        <div class="fields">
          <${Field} label="Zones" hint="Empty: all" ...${field("zones")} />
          <${Field} label="Own zone" hint="Zone of all its mail, reserved for the accounts that have it; empty: the routing rules decide" ...${field("ownZone")} />
          <${Field} label="Weight" type="number" min="1" max="1000" hint="Its part of the sends if accounts compete" ...${field("weight")} />
          <${Choice} label="Default priority" options=${["high", "normal", "low"]} ...${field("priority")} />
          <${Field} label="Client networks" hint="Like 192.0.2.0/24; empty: all" ...${field("networks")} />
          <${Field} label="Last day" type="date" hint="Empty: the account does not expire" ...${field("untilMillis")} />
          <${Check} label="Mailing list: any From address, with an envelope sender of its own domain" ...${field("foreignFrom")} />
          <${Check} label="Any domain, also those of other accounts" ...${field("anyDomain")} />
          <${Check} label="It cannot delete suppressions for complaints and unsubscriptions" ...${field("keepComplaints")} />
          <${Check} label="The header X-Sending-Zone chooses the zone" ...${field("trustRouting")} />
        </div>
      </details>
    <//>
  `;
}
