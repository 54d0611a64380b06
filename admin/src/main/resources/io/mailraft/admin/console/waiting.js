// Why a delivery waits, until when, and what resolves it.
import { useContext } from "preact/hooks";
import { paths, post } from "./api.js";
import { OperationButton } from "./operations.js";
import { link } from "./router.js";
import { SuspensionButton } from "./suspension.js";
import { Cluster, ReasonButton, Text, Time, html, number, useRole, words } from "./ui.js";

/** Phases of a waiting delivery (docs/reference/queue.md), with a title and the kinds of buttons and links that help. */
const PHASES = {
  "retry time": ["Waits for its next attempt", "retry", "move"],
  scheduled: ["Scheduled by its sender"],
  held: ["Held by an operator", "release"],
  poison: ["Held because nodes crashed or stalled during its attempts", "release"],
  suspect: ["Is attempted again after a node has crashed or stalled"],
  suspended: ["Delivery is suspended", "resume"],
  "zone unserved": ["No node can deliver mail of this zone", "move", "nodes"],
  "proxy failed": ["The proxy of the source does not work", "move", "nodes"],
  "zone unknown": ["The zone does not exist", "move", "document"],
  "zone removed": ["The zone was removed", "move", "document"],
  throttled: ["Waits for a rate limit", "receiver", "document"],
  "no connection free": ["Waits for a free connection", "receiver", "document"],
  "backing off": ["The receiver failed; the node waits before it tries again", "receiver", "move"],
  "source blocklisted": ["The receiver blocks the source address", "move", "receiver"],
  source: ["Waits for the node that owns its source address", "nodes"],
  "another node": ["Waits for another node", "nodes"],
  "no leader": ["Waits until a majority of the nodes is available", "nodes"],
  queued: ["Waits for its turn", "receiver"],
  active: ["In delivery"],
  routing: ["DNS lookup in progress"],
  connecting: ["The connection is being opened", "receiver"],
  greeting: ["Waits for the greeting of the remote host", "receiver"],
  content: ["The message is being sent"],
};

const SENDING = "In delivery";

/** Categories of refusals that concern one recipient or message, with their advice. No remedy for the whole domain helps. */
const INDIVIDUAL = {
  mailbox_full: "Only this mailbox is concerned. The message is tried again until the recipient makes room, or it expires.",
  recipient_unknown: "Only this address is concerned. Check its spelling.",
  inactive: "Only this mailbox is concerned. The message is tried again until it expires.",
  greylisted: "The receiver defers the first mail of a sender. A later attempt usually succeeds.",
  message_too_large: "Only this message is concerned. The sender must make it smaller.",
};

/** Returns whether a category of refusals concerns only single recipients or messages. */
export const isIndividual = (category) => Object.hasOwn(INDIVIDUAL, category);

/** Returns whether a category of refusals concerns a sender, so that the mail of other senders can be unaffected. */
export const isOfSender = (category) => ["domain_reputation", "authentication", "spam_content"].includes(category);

/** Returns the title of a phase, or of a category of deferrals. */
export const phaseTitle = (phase) => PHASES[phase]?.[0] ?? words(phase).replace(/^./, (first) => first.toUpperCase());

/** The phase that says most: an active delivery also has the phase of its node. */
const mainReason = (reasons) => reasons.find((reason) => reason.phase !== "active") ?? reasons[0];

/** @param alone whether the message has no other recipient */
export function WaitingPanel({ id, delivery, alone, onDone }) {
  const reason = mainReason(delivery.reasons);
  const isPoison = delivery.reasons.some((each) => each.phase === "poison");
  const [title, ...usual] = PHASES[isPoison ? "poison" : reason.phase] ?? [SENDING];
  const advice = reason.phase === "retry time" && INDIVIDUAL[delivery.category];
  const remedies = advice ? ["retry"] : usual;
  // Only trouble with the receiver is a reason to stop all mail to it.
  const concernsDomain = reason.phase === "backing off" || (reason.phase === "retry time" && delivery.attempts > 0 && !advice && !isOfSender(delivery.category));
  const others = delivery.reasons.filter((other) => other !== reason);
  return html`
    <section class="waiting" aria-labelledby="waiting">
      <h2 id="waiting">${title}${delivery.nextMillis > 0 && html` <${Time} at=${delivery.nextMillis} />`}</h2>
      ${!alone && html`<p>To <${Text} value=${delivery.recipient} /></p>`}
      ${reason.phase !== "retry time" && html`<p><${Text} value=${reason.detail} /></p>`}
      ${delivery.ahead !== undefined &&
      html`<p>
        Priority ${delivery.priority}. Deliveries ahead: about ${number(delivery.ahead)}.
        ${delivery.estimatedMillis > 0 && html` Estimated attempt: <${Time} at=${delivery.estimatedMillis} />.`}
      </p>`}
      ${delivery.reply && delivery.state !== "held" && html`<p>${words(delivery.category)} <${Text} class="reply" value=${delivery.reply} /></p>`}
      ${advice && html`<p>${advice}</p>`}
      <p class="actions">
        ${remedies.map((remedy) => html`<${Remedy} kind=${remedy} id=${id} delivery=${delivery} onDone=${onDone} />`)}
        ${concernsDomain && html`<${SuspensionButton} kind="domain" name=${delivery.domain} suspended=${false} onDone=${onDone} />`}
        <${CancelButton} id=${id} delivery=${delivery} onDone=${onDone} />
      </p>
      ${others.length > 0 &&
      html`
        <details>
          <summary>${number(others.length)} more</summary>
          <ul>
            ${others.map((other) => html`<li>${other.node && `${other.node}: `}${phaseTitle(other.phase)}: <${Text} value=${other.detail} /></li>`)}
          </ul>
        </details>
      `}
    </section>
  `;
}

function Remedy({ kind, id, delivery, onDone }) {
  const { suspensions } = useContext(Cluster);
  const allowed = useRole("OPERATE");
  if (kind === "receiver") {
    return html`<a href=${link(["deliveries"], { domain: delivery.domain, zone: delivery.zone })}>Other mail to <${Text} value=${delivery.domain} /></a>`;
  }
  if (kind === "document") {
    return html`<a href=${link(["settings", "document"])}>Cluster document</a>`;
  }
  if (kind === "nodes") {
    return html`<a href=${link(["nodes"])}>Nodes</a>`;
  }
  if (!allowed) {
    return null;
  }
  if (kind === "move") {
    const selection = { messages: [id], recipients: [delivery.recipient] };
    return html`<${OperationButton} kind="move" text="Move to another zone" selection=${selection} onDone=${onDone} />`;
  }
  if (kind === "resume") {
    const known = suspensions.filter(({ kind: scope, name }) => name === delivery[scope]);
    return known.length > 0
      ? known.map((item) => html`<${SuspensionButton} kind=${item.kind} name=${item.name} suspended onDone=${onDone} />`)
      : html`<a href=${link(["zones"])}>All suspensions</a>`;
  }
  // Mail that waits for the time that its sender has set is not retried.
  if (kind === "retry" && !delivery.attempts) {
    return html`<span class="muted">Scheduled by its sender. <code>PATCH /v1/messages/${id}</code> with a <code>sendAt</code> in the past sends it now.</span>`;
  }
  return html`
    <${ReasonButton}
      text=${kind === "release" ? "Release" : "Retry now"}
      tone="primary"
      action=${(reason) => post(paths.messageOperations(id), { operation: kind, seq: delivery.seq, reason })}
      onDone=${onDone}
    />
  `;
}

function CancelButton({ id, delivery, onDone }) {
  const allowed = useRole("OPERATE");
  return (
    allowed &&
    html`
      <${ReasonButton}
        text="Cancel delivery"
        title=${html`Cancel the delivery to <${Text} value=${delivery.recipient} />`}
        destructive
        explanation="The recipient does not get the message, unless an attempt is in progress and succeeds. The sender gets no notification."
        action=${(reason) => post(paths.messageOperations(id), { operation: "cancel", seq: delivery.seq, reason })}
        onDone=${onDone}
      />
    `
  );
}
