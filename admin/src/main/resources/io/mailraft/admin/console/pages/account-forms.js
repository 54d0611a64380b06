// Forms for an account, its quota and its API keys.
import { useState } from "preact/hooks";
import { paths, post, put, remove } from "../api.js";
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

/** Returns the content of a form, and the properties of its fields. Fields that the user has not changed follow `initial`. */
function useForm(initial, onDone) {
  const [typed, setTyped] = useState({});
  const form = { ...initial, ...typed };
  const field = (name) => ({ value: form[name], onInput: (value) => setTyped((last) => ({ ...last, [name]: value })) });
  const done = (result) => {
    setTyped({});
    onDone(result);
  };
  return { form, field, done };
}

/** Changes some settings of an account. The call replaces all of them, except its domains and keys. */
const change = (account, settings, password = "") => put(paths.account(account.name), { account: { ...account, keys: [], notices: [], ...settings, domains: [] }, password });

export const RemoveAccountButton = ({ name, onDone }) => html`
  <${DialogButton} text="Remove account" destructive action=${() => remove(paths.account(name))} onDone=${onDone}>
    <p>The account <${Text} value=${name} /> and its API keys stop working at once. Its domains are closed, and its open mail is held.</p>
  <//>
`;

/** Units of a quota, with their labels and examples. */
const UNITS = { recipients: ["Recipients", "1000/hour, 10000/day"], messages: ["Messages", "500/hour"], bytes: ["Size", "2GiB/day"] };

export function QuotaButton({ account, onDone }) {
  const limits = (unit) => account.quota.filter((item) => item.startsWith(unit + "=")).map((item) => item.slice(unit.length + 1));
  const initial = { unlimited: account.quota.includes("unlimited"), ...Object.fromEntries(Object.keys(UNITS).map((unit) => [unit, limits(unit).join(", ")])) };
  const { form, field, done } = useForm(initial, onDone);
  const others = account.quota.filter((item) => item !== "unlimited" && !(item.split("=")[0] in UNITS));
  const quota = form.unlimited ? ["unlimited"] : Object.keys(UNITS).flatMap((unit) => list(form[unit]).map((limit) => `${unit}=${limit}`));
  return html`
    <${DialogButton} text="Change quota" submit="Save" tone="small" action=${() => change(account, { quota: [...quota, ...others] })} onDone=${done}>
      <p>Above a limit, new mail is refused for now. An empty field has the limit of the cluster document.</p>
      ${Object.entries(UNITS).map(([unit, [label, example]]) => html`<${Field} label=${label} hint=${"Like " + example} disabled=${form.unlimited} ...${field(unit)} />`)}
      <${Check} label="Unlimited, whatever the cluster document says" ...${field("unlimited")} />
    <//>
  `;
}

function RemoveKeyButton({ account, id, onDone }) {
  const [keep, setKeep] = useState(false);
  const action = () => remove(paths.accountKey(account, id, keep ? { keepCreated: true } : {}));
  return html`
    <${DialogButton} text="Remove" label=${`Remove API key ${id}`} title="Remove API key" submit="Remove key" tone="small" action=${action} onDone=${onDone}>
      <p>Applications with the key <code>${id}</code> cannot log in any more.</p>
      <${Creations} account=${account} id=${id} keep=${keep} onKeep=${setKeep} />
    <//>
  `;
}

function Creations({ account, id, keep, onKeep }) {
  const created = useCall(paths.account(account)).data?.keys.find((key) => key.id === id)?.hasCreated ?? [];
  return (
    created.length > 0 &&
    html`
      <p>What the key has created is removed, too: <${Text} value=${created.join(", ")} /></p>
      <${Check} label="Keep it, because the key has not leaked" value=${keep} onInput=${onKeep} />
    `
  );
}

function NewKeyButton({ account, onDone }) {
  const [created, setCreated] = useState();
  const { form, field, done } = useForm({ name: "", role: "SEND", domains: "", networks: "", date: "", ses: false }, (response) => {
    setCreated(response);
    onDone();
  });
  const add = () => post(paths.accountKeys(account), { name: form.name, roles: [form.role], domains: list(form.domains), networks: list(form.networks), untilMillis: endOf(form.date), ...(form.ses && { ses: true }) });
  return html`
    <${DialogButton} text="New key" title="New API key" submit="Create key" tone="small" action=${add} onDone=${done}>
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
    <header class="actions"><h2 id="keys">API keys</h2><${NewKeyButton} account=${account.name} onDone=${onChange} /></header>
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

/** Changes an account, or adds one if none is given. */
export function AccountButton({ text, account, onDone }) {
  const initial = {
    name: account?.name ?? "",
    password: "",
    roles: account?.roles ?? ["MANAGE"],
    domains: "",
    zones: (account?.zones ?? []).join(", "),
    networks: (account?.networks ?? []).join(", "),
    date: lastDay(account?.untilMillis),
    trustRouting: account?.trustRouting ?? false,
    anyDomain: account?.anyDomain ?? false,
    ownZone: account?.ownZone ?? "",
    foreignFrom: account?.foreignFrom ?? false,
    weight: account?.weight || 1,
    priority: account?.priority || "normal",
    keepComplaints: account?.keepComplaints ?? false,
  };
  const { form, field, done } = useForm(initial, onDone);
  const save = () => {
    const { password, date, ...fields } = form;
    const settings = {
      ...fields,
      domains: list(form.domains),
      zones: list(form.zones),
      networks: list(form.networks),
      // The account can expire during its last day.
      untilMillis: date === initial.date ? (account?.untilMillis ?? 0) : endOf(date),
      ownZone: form.ownZone.trim(),
      weight: Number(form.weight),
    };
    return account ? change(account, settings, password) : put(paths.account(form.name), { account: settings, password, create: true });
  };
  const toggle = (role) => (checked) => field("roles").onInput(checked ? [...form.roles, role] : form.roles.filter((item) => item !== role));
  return html`
    <${DialogButton} text=${text} submit="Save" tone=${account ? undefined : "primary"} action=${save} onDone=${done}>
      <${Field} label="Name" ...${field("name")} required disabled=${Boolean(account)} autofocus />
      ${!account && html`<${Field} label="Sender domains" hint="Domains that it owns; its page adds more" ...${field("domains")} />`}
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
          <${Field} label="Last day" type="date" hint="Empty: the account does not expire" ...${field("date")} />
          <${Check} label="Mailing list: any From address, with an envelope sender of its own domain" ...${field("foreignFrom")} />
          <${Check} label="Any domain, also those of other accounts" ...${field("anyDomain")} />
          <${Check} label="It cannot delete suppressions for complaints and unsubscriptions" ...${field("keepComplaints")} />
          <${Check} label="The header X-Sending-Zone chooses the zone" ...${field("trustRouting")} />
        </div>
      </details>
    <//>
  `;
}
