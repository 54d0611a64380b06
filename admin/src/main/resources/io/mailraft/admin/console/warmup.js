// Warm-up of sources: the step at each receiver, and the buttons that hold or set it.
import { useState } from "preact/hooks";
import { paths, post } from "./api.js";
import { useCall } from "./live.js";
import { ObjectLink } from "./restrictions.js";
import { ActionsHeader, Field, Problem, ReasonButton, State, Table, Text, html, number, useRole } from "./ui.js";

const receiverText = (receiver) => (receiver === "other" ? "small receivers" : receiver);

function Buttons({ warmUp, onDone }) {
  const [step, setStep] = useState("");
  const { source, receiver, state } = warmUp;
  const name = `${source} at ${receiverText(receiver)}`;
  const hint = `1 to ${warmUp.steps}` + (warmUp.limit > 0 ? `; now ${warmUp.step}, with a daily limit of ${number(warmUp.limit)}` : "");
  const change = (action, values) => (reason) => post(paths.changeWarmUp(action), { source, receiver, reason, ...values });
  const [text, action, explanation] =
    state === "held" ? ["Release", "release", "The warm-up can advance again."] : ["Hold", "hold", "The warm-up does not advance until it is released. Bad results still lower its step."];
  return html`
    ${state !== "complete" &&
    html`<${ReasonButton} tone="small" text=${text} label=${`${text} ${name}`} title=${`${text} ${name}`} explanation=${explanation} action=${change(action)} onDone=${onDone} />`}
    <${ReasonButton} tone="small" text="Set step" label=${`Set step of ${name}`} title=${`Set step of ${name}`} action=${change("set", { step: Number(step) })} onDone=${onDone}>
      <${Field} label="Step" hint=${hint} type="number" min="1" max=${warmUp.steps} required autofocus value=${step} onInput=${setStep} />
    <//>
  `;
}

/** Section with the warm-ups of one source, or of all; nothing if there are none. */
export function WarmUps({ source }) {
  const call = useCall(paths.warmUps({ source }), true);
  const allowed = useRole("OPERATE");
  const warmUps = call.data?.warmUps ?? [];
  if (warmUps.length === 0) {
    return html`<${Problem} error=${call.error} />`;
  }
  return html`
    <h2>Warm-up</h2>
    <${Problem} error=${call.error} />
    <${Table} label="Warm-up">
      <thead>
        <tr>
          ${!source && html`<th>Source</th>`}
          <th>Receiver</th><th>State</th><th class="number">Step</th><th class="number">Sent today</th><th class="number">Limit</th><th>Expected end</th><th>Reason</th><${ActionsHeader} />
        </tr>
      </thead>
      <tbody>
        ${warmUps.map((warmUp) => {
          const complete = warmUp.state === "complete";
          return html`
            <tr key=${warmUp.source + " " + warmUp.receiver}>
              ${!source && html`<th><${ObjectLink} kind="source" value=${warmUp.source} /></th>`}
              <th><${Text} value=${receiverText(warmUp.receiver)} /></th>
              <td><${State} value=${warmUp.state} /></td>
              <td class="number">${warmUp.step} of ${warmUp.steps}</td>
              <td class="number">${number(warmUp.sent)}</td>
              <td class="number">${complete ? "none" : number(warmUp.limit)}</td>
              <td>${complete ? "" : warmUp.expectedEnd || "unknown"}</td>
              <td class="reason"><${Text} value=${warmUp.reason} /></td>
              <td class="actions">${allowed && html`<${Buttons} warmUp=${warmUp} onDone=${call.reload} />`}</td>
            </tr>
          `;
        })}
      </tbody>
    <//>
  `;
}
