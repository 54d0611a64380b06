// Cluster document: edit, check, compare, apply, confirm, roll back.
import { useContext, useEffect, useState } from "preact/hooks";
import { get, paths, post, put } from "../../api.js";
import { Editor } from "../../editor.js";
import { useCall } from "../../live.js";
import { ActionsHeader, Choice, Cluster, Dialog, DialogButtons, Empty, Field, Problem, Result, Table, Text, Time, html, number, useAction, useRole } from "../../ui.js";

const CHECK_DELAY_MILLIS = 600;
const CONFIRM_TIMES = [["10m", "in 10 minutes"], ["1h", "in 1 hour"], ["1d", "in 1 day"], ["", "never"]];
const EXAMPLE = "zones:\n  default:\n    connections: 50\n";

/** Changed text and its version. Other pages do not discard it. */
let draft;

export function ClusterDocument() {
  const current = useCall(paths.document());
  const versions = useCall(paths.documentVersions());
  const reload = () => {
    current.reload();
    versions.reload();
  };
  // A new cluster has no document.
  const missing = current.error?.status === 404 && !current.error.unsupported;
  const document = missing ? { version: 0, yaml: "" } : current.data;
  return html`
    ${!missing && html`<${Problem} error=${current.error} />`}
    ${document && html`<${PendingConfirmation} document=${document} onDone=${reload} />`}
    ${document && html`<${DocumentEditor} key=${document.version} document=${document} onDone=${reload} />`}
    <section aria-labelledby="history">
      <h2 id="history">History</h2>
      <${Result} call=${versions}>${(data) => html`<${History} versions=${data.versions} onDone=${reload} />`}<//>
    </section>
  `;
}

/** Offers to keep a version that would end by itself. */
function PendingConfirmation({ document, onDone }) {
  const { running, error, run } = useAction();
  if (!document.confirmUntilMillis) {
    return null;
  }
  const confirm = async () => {
    await run(() => post(paths.confirmDocument()));
    onDone();
  };
  return html`
    <div class="notice warn" role="status">
      <p>The previous version returns <${Time} at=${document.confirmUntilMillis} />, unless you keep version ${document.version}.</p>
      <button type="button" class="primary" disabled=${running} onClick=${confirm}>Keep version ${document.version}</button>
      <${Problem} error=${error} />
    </div>
  `;
}

/** Returns the problems in an error message that has lines like "cluster document:4: zones.bulk: ...". */
function lineProblems(message) {
  return message
    .split("\n")
    .map((line) => /^[^:]*:(\d+): (.*)$/.exec(line))
    .filter(Boolean)
    .map(([, line, text]) => ({ line: Number(line), text }));
}

const dryRun = (yaml, version) => put(paths.document(), { yaml, expectedVersion: version, dryRun: true, author: "console" });

function DocumentEditor({ document, onDone }) {
  const allowed = useRole("ADMIN");
  const [text, setText] = useState(draft?.text ?? document.yaml);
  const [version] = useState(draft?.version ?? document.version);
  const [error, setError] = useState();
  const [review, setReview] = useState();
  const { running, run } = useAction();
  const changed = text !== document.yaml;

  const edit = (value) => {
    setText(value);
    draft = value === document.yaml ? undefined : { text: value, version };
  };
  const discard = () => {
    draft = undefined;
    setText(document.yaml);
    setError(undefined);
    onDone();
  };
  useEffect(() => {
    setError(undefined);
    if (!changed || !allowed) {
      return undefined;
    }
    let current = true;
    const timer = setTimeout(() => dryRun(text, version).catch((failure) => current && setError(failure)), CHECK_DELAY_MILLIS);
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, [text]);
  const showReview = () =>
    run(async () => {
      try {
        setReview(await dryRun(text, version));
      } catch (failure) {
        // An invalid document has to be changed first. Other objections can be overruled.
        if (lineProblems(failure.message).length > 0) {
          setError(failure);
        } else {
          setReview({ objection: failure, warnings: [] });
        }
      }
    });

  const problems = error ? lineProblems(error.message) : [];
  return html`
    ${text === "" && allowed && html`<${Empty}>This cluster has no document yet. <button type="button" onClick=${() => edit(EXAMPLE)}>Start with an example</button><//>`}
    <${Editor} value=${text} problems=${problems} readOnly=${!allowed} onInput=${edit} />
    ${error && problems.length === 0 && html`<${DocumentError} error=${error} />`}
    ${allowed &&
    html`
      <p class="actions">
        <button type="button" class="primary" disabled=${!changed || problems.length > 0 || running} onClick=${showReview}>Review changes</button>
        <button type="button" disabled=${!changed} onClick=${discard}>Discard changes</button>
        <span class="muted">Version ${version}. Ctrl+Space completes keys and values.</span>
      </p>
    `}
    ${review &&
    html`
      <${ApplyDialog}
        text=${text}
        version=${version}
        review=${review}
        onClose=${() => setReview(undefined)}
        onDone=${() => {
          draft = undefined;
          setReview(undefined);
          onDone();
        }}
      />
    `}
  `;
}

/** Message with a difference in its last lines. */
const DocumentError = ({ error }) =>
  error.unsupported ? html`<${Problem} error=${error} />` : html`<pre class="notice bad" role="alert"><${Text} value=${error.message} /></pre>`;

function Diff({ text }) {
  const tone = (line) => (/^(---|\+\+\+|@@)/.test(line) ? "muted" : line.startsWith("+") ? "added" : line.startsWith("-") ? "removed" : "");
  return html`
    <pre class="diff" tabindex="0" aria-label="Changes">${text.split("\n").map((line) => html`<span class=${tone(line)}><${Text} value=${line} />${"\n"}</span>`)}</pre>
  `;
}

function ApplyDialog({ text, version, review, onClose, onDone }) {
  const { zones } = useContext(Cluster);
  const [comment, setComment] = useState("");
  const [confirm, setConfirm] = useState("10m");
  const [target, setTarget] = useState("");
  const [force, setForce] = useState(false);
  const { running, error, run } = useAction();
  const objection = error ?? review.objection;
  const apply = async () => {
    const request = { yaml: text, expectedVersion: version, comment, confirm, force, reroutes: target ? { "*": target } : {} };
    if (await run(() => put(paths.document(), request))) {
      onDone();
    }
  };
  return html`
    <${Dialog} title="Apply the cluster document" onClose=${onClose} onSubmit=${apply} wide>
      ${review.diff && html`<${Diff} text=${review.diff} />`}
      ${review.warnings.map((warning) => html`<p class="notice warn"><${Text} value=${warning} /></p>`)}
      ${objection && html`<${DocumentError} error=${objection} />`}
      ${objection &&
      html`
        <label class="check"><input type="checkbox" checked=${force} onChange=${(event) => setForce(event.currentTarget.checked)} /> Apply the document anyway</label>
        <${Choice}
          label="Move mail of removed zones to"
          value=${target}
          options=${[["", "no zone"], ...zones.map((zone) => zone.name)]}
          onChange=${setTarget}
        />
      `}
      <${Field} label="Comment" hint="For the history" value=${comment} onInput=${setComment} maxlength="1000" autofocus />
      <${Choice} label="Return to the previous version, unless you keep the new one" value=${confirm} options=${CONFIRM_TIMES} onChange=${setConfirm} />
      <${DialogButtons} submit="Apply" disabled=${running} onClose=${onClose} />
    <//>
  `;
}

function History({ versions, onDone }) {
  const [shown, setShown] = useState();
  const { error, run } = useAction();
  const allowed = useRole("ADMIN");
  const show = (version) =>
    run(async () => {
      const document = await get(paths.document({ version }));
      setShown({ document, review: await dryRun(document.yaml, versions[0].version).catch((objection) => ({ objection, warnings: [] })) });
    });
  if (versions.length === 0) {
    return html`<${Empty}>No versions.<//>`;
  }
  return html`
    <${Problem} error=${error} />
    <${Table} label="Versions of the cluster document">
      <thead><tr><th>Version</th><th>Time</th><th>Author</th><th>Comment</th><th class="number">Bytes</th><${ActionsHeader} /></tr></thead>
      <tbody>
        ${versions.map(
          (version, index) => html`
            <tr key=${version.version}>
              <th>${version.version}</th>
              <td><${Time} at=${version.stampMillis} /></td>
              <td><${Text} value=${version.author} /></td>
              <td><${Text} value=${version.comment} /></td>
              <td class="number">${number(version.yamlBytes)}</td>
              <td>
                ${index === 0
                  ? html`<span class="muted">current</span>`
                  : allowed &&
                    html`<button type="button" class="small" aria-label=${`Roll back to version ${version.version}`} onClick=${() => show(version.version)}>Roll back</button>`}
              </td>
            </tr>
          `,
        )}
      </tbody>
    <//>
    ${shown &&
    html`
      <${ApplyDialog}
        text=${shown.document.yaml}
        version=${versions[0].version}
        review=${shown.review}
        onClose=${() => setShown(undefined)}
        onDone=${() => {
          setShown(undefined);
          onDone();
        }}
      />
    `}
  `;
}
