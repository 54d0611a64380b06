// Button that suspends or resumes a zone, domain, site, source or account.
import { useState } from "preact/hooks";
import { paths, post } from "./api.js";
import { Choice, ReasonButton, Text, html, useRole } from "./ui.js";

const DURATIONS = [["", "until it is resumed"], ["30m", "30 minutes"], ["2h", "2 hours"], ["12h", "12 hours"], ["2d", "2 days"]];

const EFFECTS = {
  zone: "Mail of this zone waits.",
  domain: "Mail to this domain waits.",
  site: "Mail to all domains of this site waits.",
  source: "Other addresses of the pool take over. If there are none, the mail waits.",
  account: "Mail of this account waits, and new mail is refused for now.",
};

/** @param suspended whether the target is suspended, so that the button resumes it */
export function SuspensionButton({ kind, name, suspended, tone, onDone }) {
  const [duration, setDuration] = useState("");
  if (!useRole("OPERATE")) {
    return null;
  }
  const verb = suspended ? "Resume" : "Suspend";
  const order = (reason) =>
    post(paths.suspensions(), {
      order: suspended ? "ZONE_RESUME" : "ZONE_SUSPEND",
      kind,
      zone: name,
      reason,
      duration: suspended ? "" : duration,
    });
  return html`
    <${ReasonButton}
      text=${`${verb} ${kind}`}
      title=${html`${verb} ${kind} <${Text} value=${name} />`}
      explanation=${suspended ? "Delivery continues at once." : `Running attempts are completed. ${EFFECTS[kind]}`}
      tone=${tone}
      action=${order}
      onDone=${onDone}
    >
      ${!suspended && html`<${Choice} label="Duration" value=${duration} options=${DURATIONS} onChange=${setDuration} />`}
    <//>
  `;
}
