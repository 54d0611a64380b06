// Timeline of a message: one line for each event, with details on request.
import { Text, clock, duration, html, toneOf, words } from "./ui.js";

const PHASES = ["connect", "greeting", "tls", "envelope", "content", "reply"];

const TITLES = {
  accepted: () => "Accepted",
  delivered: (event) => html`Delivered to <${Text} value=${event.host} />`,
  deferred: (event) => html`Deferred${event.host && html` by <${Text} value=${event.host} />`}`,
  bounced: (event) => html`Bounced${event.host && html` by <${Text} value=${event.host} />`}`,
  expired: () => "Expired",
  held: () => "Held",
  released: () => "Released",
  retried: () => "Retried",
  cancelled: () => "Cancelled",
  suppressed: () => "Not sent because of the suppression list",
  rescheduled: () => "Rescheduled",
  rerouted: (event) => html`Moved to the zone ${event.zone}`,
  prioritized: (event) => `Priority changed to ${event.priority}`,
  notified: (event) => html`Sender notified: ${event.about}`,
  complained: () => "Marked as spam by the recipient",
  unsubscribed: () => "Unsubscribed by the recipient",
  "bounce-reported": () => "Bounce reported after the delivery",
  "report-received": () => "Report received",
  incident: () => "A node crashed or stalled during the attempt",
};

/** Fields that the first line does not show, with their labels. */
const DETAILS = [
  ["attempt", "Attempt"],
  ["zone", "Zone"],
  ["node", "Node"],
  ["source", "Source"],
  ["receiver", "Receiver"],
  ["tls", "TLS"],
  ["tlsPolicy", "TLS policy"],
  ["signature", "DKIM"],
  ["listener", "Listener"],
  ["origin", "Client"],
  ["helo", "EHLO name"],
  ["protocol", "Protocol"],
  ["user", "Account"],
  ["messageId", "Message-ID"],
  ["nextZone", "Next zone"],
  ["notification", "Notification"],
];

/** The field `tls` is an object. */
const detail = (value) => (typeof value === "object" ? Object.values(value).join(", ") : value);

/** @param recipients whether each event names its recipient */
export const Timeline = ({ events, recipients }) => html`
  <ol class="timeline">
    ${events.map((event, index) => html`<${Entry} event=${event} before=${events[index - 1]} recipient=${recipients && event.recipient} />`)}
  </ol>
`;

function Entry({ event, before, recipient }) {
  const time = Date.parse(event.time);
  const details = DETAILS.filter(([field]) => event[field] !== undefined && event[field] !== "");
  return html`
    <li class=${toneOf(event.type)}>
      <time datetime=${event.time} title=${event.time}>
        ${clock(time, true)} ${time - Date.parse(before?.time) >= 1000 && html`<small>+${duration(time - Date.parse(before.time))}</small>`}
      </time>
      <div>
        <p>
          <b>${(TITLES[event.type] ?? (() => event.type))(event)}</b>
          ${recipient && html` for <${Text} value=${recipient} />`}
          ${event.category && html` <span class="muted">${words(event.category)}</span>`}
          ${event.next && html` <span class="muted">· next attempt at ${clock(Date.parse(event.next))}</span>`}
        </p>
        ${event.reply && html`<p><${Text} class="reply" value=${event.reply} /></p>`} ${event.reason && html`<p><${Text} value=${event.reason} /></p>`}
        ${details.length > 0 &&
        html`
          <details>
            <summary>Details</summary>
            <dl class="facts">
              ${details.map(([field, label]) => html`<div><dt>${label}</dt><dd><${Text} value=${detail(event[field])} /></dd></div>`)}
            </dl>
            ${event.millis && html`<${Phases} millis=${event.millis} />`}
          </details>
        `}
      </div>
    </li>
  `;
}

/** Duration of each phase of an attempt, as parts of one bar. */
function Phases({ millis }) {
  const phases = PHASES.filter((phase) => millis[phase] !== undefined);
  return html`
    <div class="phases" aria-hidden="true">
      ${phases.map((phase) => html`<span class=${phase} style=${{ flexGrow: Math.max(1, millis[phase]) }}></span>`)}
    </div>
    <p class="muted">${phases.map((phase) => `${phase} ${millis[phase]} ms`).join(", ")}</p>
  `;
}
