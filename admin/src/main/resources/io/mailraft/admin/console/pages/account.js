// One account: its state, limits and figures.
import { useContext } from "preact/hooks";
import { paths } from "../api.js";
import { useCall } from "../live.js";
import { Changes, ObjectHeader, WaitingLink } from "../object.js";
import { Report } from "../report.js";
import { Restrictions } from "../restrictions.js";
import { link } from "../router.js";
import { SuspensionButton } from "../suspension.js";
import { Cluster, Text, Time, html, number, useRole, words } from "../ui.js";

export function Account({ route, name }) {
  const { suspensions, actions, reload } = useContext(Cluster);
  const isAdmin = useRole("ADMIN");
  // Accounts of a users file or a hook, and removed ones, have figures but no settings.
  const settings = useCall(isAdmin ? paths.account(name) : undefined).data;
  const quotas = useCall(paths.quotas({ name }), true).data?.uses ?? [];
  const isSuspension = (item) => item.kind === "account" && item.name === name;
  const isAction = (item) => item.account === name || item.sender.endsWith(" of account " + name);
  const suspended = suspensions.some(isSuspension);
  const restricted = actions.filter(isAction);
  const state = suspended ? "suspended" : restricted.some((item) => item.action !== "alert") ? "restricted" : restricted.length > 0 ? "alert" : settings && "active";
  return html`
    <${ObjectHeader} kind="Account" name=${name} state=${state} back=${["Accounts", ["deliverability"], { by: "account" }]}>
      <${SuspensionButton} kind="account" name=${name} suspended=${suspended} onDone=${reload} />
      <${WaitingLink} filter="account" field="accounts" value=${name} />
      ${settings && html`<a href=${link(["settings", "accounts"])}>Settings and keys</a>`}
    <//>
    ${(settings || quotas.length > 0) &&
    html`
      <dl class="facts">
        ${settings &&
        html`
          <div><dt>Sender domains</dt><dd><${Text} value=${settings.anyDomain ? "any" : settings.domains.join(", ") || (settings.ownDomainsOnly ? "none" : "all without an owner")} /></dd></div>
          <div><dt>Zone</dt><dd>${settings.ownZone || "by the routing rules"}</dd></div>
          <div><dt>Last used</dt><dd>${settings.lastUsedMillis > 0 ? html`<${Time} at=${settings.lastUsedMillis} />` : "never"}</dd></div>
        `}
        ${quotas
          .filter((use) => use.scope !== "domain")
          .map((use) => html`<div><dt>${use.scope === "returned" ? "Returned mail:" : "Quota of"} ${words(use.unit)} per ${use.period}</dt><dd>${number(use.used)} of ${number(use.limit)}</dd></div>`)}
      </dl>
    `}
    <${Restrictions} suspension=${isSuspension} action=${isAction} />
    <${Report} route=${route} filters=${{ account: name }} />
    <${Changes} name=${name} />
  `;
}
