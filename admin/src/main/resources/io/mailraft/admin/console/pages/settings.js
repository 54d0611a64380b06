// Settings: cluster document, accounts, webhooks, suppression list, audit log.
import { link } from "../router.js";
import { Tabs, html } from "../ui.js";
import { Accounts } from "./settings/accounts.js";
import { Audit } from "./settings/audit.js";
import { ClusterDocument } from "./settings/document.js";
import { Suppressions } from "./settings/suppressions.js";
import { Webhooks } from "./settings/webhooks.js";

const PARTS = {
  document: ["Cluster document", ClusterDocument],
  accounts: ["Accounts", Accounts],
  webhooks: ["Webhooks", Webhooks],
  suppressions: ["Suppression list", Suppressions],
  audit: ["Audit log", Audit],
};

export function Settings({ route }) {
  const name = route.path[1] in PARTS ? route.path[1] : "document";
  const [, Part] = PARTS[name];
  return html`
    <h1>Settings</h1>
    <${Tabs} label="Settings" items=${Object.entries(PARTS).map(([part, [text]]) => [text, link(["settings", part]), part === name])} />
    <${Part} route=${route} />
  `;
}
