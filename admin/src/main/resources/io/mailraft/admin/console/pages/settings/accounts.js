// Accounts of applications and operators, and their API keys.
import { useState } from "preact/hooks";
import { paths, post, put, remove } from "../../api.js";
import { useCall } from "../../live.js";
import { ObjectLink } from "../../restrictions.js";
import { ActionsHeader, Choice, CopyButton, Dialog, DialogButton, Empty, Field, Notices, Result, Table, Text, Time, clean, html, list } from "../../ui.js";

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

export function Accounts() {
  const call = useCall(paths.accounts());
  const [notices, setNotices] = useState([]);
  const onChange = (result) => {
    setNotices(result?.notices ?? []);
    call.reload();
  };
  return html`
    <p class="actions"><${AccountButton} text="New account" onDone=${onChange} /></p>
    <${Notices} items=${notices} />
    <${Result} call=${call}>
      ${(data) => {
        const accounts = data.accounts;
        return html`
          ${accounts.length === 0 ? html`<${Empty}>No accounts.<//>` : html`<${AccountTable} accounts=${accounts} onChange=${onChange} />`}
          ${data.more && html`<p class="muted">Only the first ${accounts.length} accounts are shown.</p>`}
        `;
      }}
    <//>
  `;
}

const roles = (items) => items.map((role) => role.toLowerCase()).join(", ");

const AccountTable = ({ accounts, onChange }) => html`
  <${Table} label="Accounts">
    <thead><tr><th>Account</th><th>Roles</th><th>Limits</th><th>API keys</th><th>Last use</th><th>Expires</th><${ActionsHeader} /></tr></thead>
    <tbody>
      ${accounts.map(
        (account) => html`
          <tr key=${account.name}>
            <th><${ObjectLink} kind="account" value=${account.name} /></th>
            <td>${roles(account.roles)}</td>
            <td><${Text} value=${[...(account.anyDomain ? ["any domain"] : []), ...(account.domains), ...(account.zones), ...(account.networks), ...account.quota].join(", ") || "none"} /></td>
            <td><${Keys} account=${account} onChange=${onChange} /></td>
            <td>${account.lastUsedMillis > 0 ? html`<${Time} at=${account.lastUsedMillis} />` : "never"}</td>
            <td>${account.untilMillis > 0 ? html`<${Time} at=${account.untilMillis} />` : "never"}</td>
            <td class="actions">
              <${AccountButton} text="Edit" account=${account} onDone=${onChange} />
              <${DialogButton}
                text="Remove"
                label=${`Remove account ${clean(account.name)}`}
                title="Remove account"
                submit="Remove account"
                destructive
                tone="small"
                action=${() => remove(paths.account(account.name))}
                onDone=${onChange}
              >
                <p>The account <${Text} value=${account.name} /> and its API keys stop working at once. Its domains are closed, and its open mail is held.</p>
              <//>
            </td>
          </tr>
        `,
      )}
    </tbody>
  <//>
`;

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
      <label class="check"><input type="checkbox" checked=${keep} onChange=${(event) => onKeep(event.currentTarget.checked)} /> Keep it, because the key has not leaked</label>
    `
  );
}

function Keys({ account, onChange }) {
  const [created, setCreated] = useState();
  const [name, setName] = useState("");
  const [date, setDate] = useState("");
  const [role, setRole] = useState("SEND");
  const [domains, setDomains] = useState("");
  const [networks, setNetworks] = useState("");
  const add = () => post(paths.accountKeys(account.name), { name, roles: [role], domains: list(domains), networks: list(networks), untilMillis: endOf(date) });
  return html`
    <ul class="keys">
      ${account.keys.map(
        (key) => html`
          <li>
            <code>${key.id}</code> <${Text} value=${key.name} /> <span class="muted">${[roles(key.roles), ...key.domains, ...key.networks].join(", ")}</span>
            ${key.untilMillis > 0 && html` <span class="muted">expires <${Time} at=${key.untilMillis} /></span>`}${" "}
            <${RemoveKeyButton} key=${key.id} account=${account.name} id=${key.id} onDone=${onChange} />
          </li>
        `,
      )}
    </ul>
    <${DialogButton}
      text="New key"
      label=${`New key for ${clean(account.name)}`}
      title="New API key"
      submit="Create key"
      tone="small"
      action=${add}
      onDone=${(result) => {
        setCreated(result);
        onChange();
      }}
    >
      <${Field} label="Purpose" value=${name} onInput=${setName} maxlength="100" required autofocus />
      <${Choice} label="Role" value=${role} options=${Object.entries(ROLES)} onChange=${setRole} />
      <${Field} label="Only these domains" hint="Empty: those of the account" value=${domains} onInput=${setDomains} />
      <${Field} label="Only these networks" hint="Like 192.0.2.0/24; empty: those of the account" value=${networks} onInput=${setNetworks} />
      <${Field} label="Last day" type="date" hint="Empty: the key does not expire" value=${date} onInput=${setDate} />
    <//>
    ${created &&
    html`
      <${Dialog} title="New API key" onClose=${() => setCreated(undefined)} onSubmit=${() => setCreated(undefined)}>
        <p>Copy the key now. It is not shown again.</p>
        <p class="record"><code>${created.secret}</code> <${CopyButton} text=${created.secret} label="Copy the key" /></p>
        <footer><button class="primary">Done</button></footer>
      <//>
    `}
  `;
}

function AccountButton({ text, account, onDone }) {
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
    quota: (account?.quota ?? []).join(", "),
    weight: account?.weight || 1,
    priority: account?.priority || "normal",
    keepComplaints: account?.keepComplaints ?? false,
  };
  const [form, setForm] = useState(initial);
  const set = (name, value) => setForm((last) => ({ ...last, [name]: value }));
  const field = (name) => ({ value: form[name], onInput: (value) => set(name, value) });
  const save = () =>
    put(paths.account(form.name), {
      account: {
        name: form.name,
        roles: form.roles,
        domains: list(form.domains),
        zones: list(form.zones),
        networks: list(form.networks),
        // The account can expire during its last day.
        untilMillis: form.date === initial.date ? (account?.untilMillis ?? 0) : endOf(form.date),
        trustRouting: form.trustRouting,
        anyDomain: form.anyDomain,
        ownZone: form.ownZone.trim(),
        foreignFrom: form.foreignFrom,
        quota: list(form.quota),
        weight: Number(form.weight),
        priority: form.priority,
        keepComplaints: form.keepComplaints,
      },
      password: form.password,
      create: !account,
    });
  const toggle = (role) => set("roles", form.roles.includes(role) ? form.roles.filter((item) => item !== role) : [...form.roles, role]);
  return html`
    <${DialogButton}
      text=${text}
      label=${account && `Edit account ${clean(account.name)}`}
      title=${account ? "Edit account" : "New account"}
      submit="Save"
      tone=${account ? "small" : "primary"}
      action=${save}
      onDone=${onDone}
    >
      <${Field} label="Name" ...${field("name")} required disabled=${Boolean(account)} autofocus />
      <${Field} label="Password" type="password" autocomplete="new-password" hint=${account ? "Empty: unchanged" : "Empty: only API keys can log in"} ...${field("password")} />
      <fieldset>
        <legend>Roles</legend>
        ${Object.entries(ROLES).map(
          ([role, description]) => html`
            <label class="check"><input type="checkbox" checked=${form.roles.includes(role)} onChange=${() => toggle(role)} /> ${description}</label>
          `,
        )}
      </fieldset>
      ${!account && html`<${Field} label="Sender domains" hint="Domains that it owns; the page Domains changes them later" ...${field("domains")} />`}
      <label class="check">
        <input type="checkbox" checked=${form.foreignFrom} onChange=${(event) => set("foreignFrom", event.currentTarget.checked)} />
        Mailing list: any From address, with an envelope sender of its own domain
      </label>
      <label class="check">
        <input type="checkbox" checked=${form.anyDomain} onChange=${(event) => set("anyDomain", event.currentTarget.checked)} />
        Any domain, also those of other accounts
      </label>
      <${Field} label="Zones" hint="Empty: all" ...${field("zones")} />
      <${Field} label="Own zone" hint="Zone of all its mail, reserved for the accounts that have it; empty: the routing rules decide" ...${field("ownZone")} />
      <${Field} label="Quota" hint="Like recipients=1000/hour, bytes=2GiB/day; empty: that of the cluster document" ...${field("quota")} />
      <${Field} label="Weight" type="number" min="1" max="1000" hint="Its part of the sends if accounts compete" ...${field("weight")} />
      <${Choice} label="Default priority" value=${form.priority} options=${["high", "normal", "low"]} onChange=${(value) => set("priority", value)} />
      <label class="check">
        <input type="checkbox" checked=${form.keepComplaints} onChange=${(event) => set("keepComplaints", event.currentTarget.checked)} />
        It cannot delete suppressions for complaints and unsubscriptions
      </label>
      <${Field} label="Client networks" hint="Like 192.0.2.0/24; empty: all" ...${field("networks")} />
      <${Field} label="Last day" type="date" hint="Empty: the account does not expire" ...${field("date")} />
      <label class="check">
        <input type="checkbox" checked=${form.trustRouting} onChange=${(event) => set("trustRouting", event.currentTarget.checked)} />
        The header X-Sending-Zone chooses the zone
      </label>
    <//>
  `;
}
