// Changes of the cluster document: forms for single values, the review of a difference, and its confirmation.
import { useContext, useEffect, useState } from "preact/hooks";
import { paths, post, put } from "./api.js";
import { useCall } from "./live.js";
import { Check, Choice, Cluster, Dialog, DialogButtons, Problem, ReasonField, Result, Text, Time, html, useAction, useRole } from "./ui.js";

const CONFIRM_TIMES = [["", "never"], ["10m", "in 10 minutes"], ["1h", "in 1 hour"], ["1d", "in 1 day"]];

/** Edits of the document. A path has keys, and indexes in lists. */
const editOf = (action) => (path, value) => ({ action, path: path.map(String), value: JSON.stringify(value) });
export const edit = { set: editOf("set"), append: editOf("append"), remove: editOf("remove") };

/** Returns an object without its empty values, whose keys the document leaves out. */
export const withoutEmpty = (values) => Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined && value !== "" && value.length !== 0));

/** Returns the number in a field; undefined if it is empty. */
export const numberOf = (text) => (text === "" ? undefined : Number(text));

/** Returns the items of a value of the document, which can be a list, a single item, or a key without a value. */
export const itemsOf = (value) => (Array.isArray(value) ? value : value === undefined || typeof value === "object" ? [] : [value]);

/** Refuses a change in a zone that somebody has removed, because the edit would create it again. */
export function checkZone(values, zone) {
  if (zone && zone !== "default" && !Object.hasOwn(values.zones ?? {}, zone)) {
    throw new Error(`The cluster document no longer has the zone ${zone}.`);
  }
}

/** Returns a call whose data has the `version` and the `values` of some top-level keys. A new cluster has no document. */
function useSections(sections, version) {
  const call = useCall(paths.document({ sections, version }));
  if (call.error?.status === 404 && !call.error.unsupported) {
    return { data: { version: 0, values: {} } };
  }
  return { ...call, data: call.data && { version: call.data.version, values: JSON.parse(call.data.json) } };
}

/** As `useSections`, and follows the changes of the document. */
export const useDocument = (sections) => useSections(sections, useContext(Cluster).documentVersion);

export const dryRun = (yaml, version, force = false) => put(paths.document(), { yaml, expectedVersion: version, dryRun: true, force, author: "console" });

const canBeForced = (error) => error.message.includes("--force");

/** Returns the difference and the warnings for a text. The `objection` is a refusal that the user can overrule. */
export async function reviewOf(yaml, version) {
  try {
    return await dryRun(yaml, version);
  } catch (objection) {
    if (!canBeForced(objection)) {
      throw objection;
    }
    return { ...(await dryRun(yaml, version, true)), objection };
  }
}

/**
 * Button that opens a form for some values of the document. The user sees the difference before it is applied.
 *
 * @param sections top-level keys that the functions need; they get them as `values`
 * @param initial `(values, typed)` returns the content of the fields that the user has not changed
 * @param edits `(form, values)` returns the edits, or throws an error for the user
 * @param around see `ApplyDialog`
 * @param children `(field, form, values)` returns the fields; `field(name)` returns the properties of one
 */
export function ChangeButton({ text, label, tone, ...properties }) {
  const [open, setOpen] = useState(false);
  return (
    useRole("ADMIN") &&
    html`
      <button type="button" class=${tone} aria-label=${label} aria-haspopup="dialog" onClick=${() => setOpen(true)}>${text}</button>
      ${open && html`<${ChangeDialog} title=${label ?? text} ...${properties} onClose=${() => setOpen(false)} />`}
    `
  );
}

function ChangeDialog({ title, sections, initial = () => ({}), edits, around, onClose, onDone, children }) {
  const { reload } = useContext(Cluster);
  const call = useSections(sections);
  const [typed, setTyped] = useState({});
  const [change, setChange] = useState();
  const { running, error, run } = useAction();
  const form = call.data && { ...initial(call.data.values, typed), ...typed };
  const field = (name) => {
    const onInput = (value) => setTyped((last) => ({ ...last, [name]: value }));
    return { value: form[name], onInput };
  };
  // The fields appear after the dialog has opened.
  useEffect(() => document.querySelector("dialog :is(input, select, .primary)")?.focus(), [Boolean(form)]);
  const prepare = async () => {
    const { yaml, version } = await post(paths.editDocument(), { edits: await edits(form, call.data.values), expectedVersion: call.data.version });
    const review = await (around ? dryRun(yaml, version, true) : reviewOf(yaml, version));
    if (!review.changed) {
      throw new Error("The cluster document has these values already.");
    }
    setChange({ text: yaml, version, review });
  };
  const done = () => {
    onClose();
    reload();
    onDone?.();
  };
  if (change) {
    return html`<${ApplyDialog} title=${title} ...${change} confirmIn="" around=${around} onClose=${() => setChange(undefined)} onDone=${done} />`;
  }
  // The user of a form does not see the lines of the document.
  const problem = error && { ...error, message: error.message.replace(/^cluster document(:\d+)?: /gm, "") };
  return html`
    <${Dialog} title=${title} onClose=${onClose} onSubmit=${() => run(prepare)}>
      <${Result} call=${call}>${({ values }) => children(field, form, values)}<//>
      ${problem && html`<${DocumentError} error=${problem} />`}
      <${DialogButtons} submit="Review change" disabled=${running || !form} onClose=${onClose} />
    <//>
  `;
}

/** Message that can have several lines, or a difference. */
export const DocumentError = ({ error }) =>
  error.unsupported ? html`<${Problem} error=${error} />` : html`<pre class="notice bad" role="alert"><${Text} value=${error.message} /></pre>`;

function Diff({ text }) {
  const tone = (line) => (/^(---|\+\+\+|@@)/.test(line) ? "muted" : line.startsWith("+") ? "added" : line.startsWith("-") ? "removed" : "");
  return html`
    <pre class="diff" tabindex="0" aria-label="Changes">${text.trimEnd().split("\n").map((line) => html`<span class=${tone(line)}><${Text} value=${line} />${"\n"}</span>`)}</pre>
  `;
}

/**
 * @param confirmIn time after which the previous version returns, unless the user chooses another one
 * @param around runs the function that it gets, which applies the text. It can first create what the text refers to
 */
export function ApplyDialog({ title = "Apply the cluster document", text, version, review, confirmIn = "10m", around = (apply) => apply(), onClose, onDone }) {
  const { zones } = useContext(Cluster);
  const [comment, setComment] = useState("");
  const [confirm, setConfirm] = useState(confirmIn);
  const [target, setTarget] = useState("");
  const [force, setForce] = useState(false);
  const { running, error, run } = useAction();
  const objection = error ?? review.objection;
  const apply = async () => {
    const request = { yaml: text, expectedVersion: version, comment, confirm, force, reroutes: target ? { "*": target } : {} };
    if (await run(() => around(() => put(paths.document(), request)))) {
      onDone();
    }
  };
  return html`
    <${Dialog} title=${title} onClose=${onClose} onSubmit=${apply} wide>
      ${review.diff && html`<${Diff} text=${review.diff} />`}
      ${review.warnings.map((warning) => html`<p class="notice warn"><${Text} value=${warning} /></p>`)}
      ${objection && html`<${DocumentError} error=${objection} />`}
      ${(force || (objection && canBeForced(objection))) && html`<${Check} label="Apply the document anyway" value=${force} onInput=${setForce} />`}
      ${(target || objection?.message.includes("--reroute-to")) &&
      html`<${Choice} label="Move mail of removed zones to" value=${target} options=${[["", "no zone"], ...zones.map((zone) => zone.name)]} onChange=${setTarget} />`}
      <${ReasonField} hint="Required, for the history and the audit log" value=${comment} onInput=${setComment} />
      <${Choice} label="Return to the previous version, unless you keep the new one" value=${confirm} options=${CONFIRM_TIMES} onChange=${setConfirm} />
      <${DialogButtons} submit="Apply" disabled=${running} onClose=${onClose} />
    <//>
  `;
}

/** Offers to keep a version that would end by itself. */
export function PendingConfirmation() {
  const { documentVersion, confirmUntilMillis, can, reload } = useContext(Cluster);
  const { running, error, run } = useAction();
  const confirm = async () => {
    await run(() => post(paths.confirmDocument(), { version: documentVersion }));
    reload();
  };
  return (
    confirmUntilMillis > 0 &&
    html`
      <div class="notice warn actions" role="status">
        <span>The previous version of the cluster document returns <${Time} at=${confirmUntilMillis} />, unless an admin keeps version ${documentVersion}.</span>
        ${can("ADMIN") && html`<button type="button" class="primary" disabled=${running} onClick=${confirm}>Keep version ${documentVersion}</button>`}
        <${Problem} error=${error} />
      </div>
    `
  );
}
