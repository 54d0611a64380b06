// Cluster document: edit, check, compare, apply, roll back.
import { useContext, useEffect, useState } from "preact/hooks";
import { get, paths } from "../../api.js";
import { ApplyDialog, DocumentError, dryRun, reviewOf } from "../../change.js";
import { Editor } from "../../editor.js";
import { useCall } from "../../live.js";
import { ActionsHeader, Cluster, Empty, Problem, Result, Table, Text, Time, html, number, useAction, useRole } from "../../ui.js";

const CHECK_DELAY_MILLIS = 600;
const EXAMPLE = "zones:\n  default:\n    connections: 50\n";

/** Changed text and its version. Other pages do not discard it. */
let draft;

export function ClusterDocument() {
  const cluster = useContext(Cluster);
  const current = useCall(paths.document());
  const versions = useCall(paths.documentVersions());
  const reload = () => {
    cluster.reload();
    current.reload();
    versions.reload();
  };
  // A new cluster has no document.
  const missing = current.error?.status === 404 && !current.error.unsupported;
  const document = missing ? { version: 0, yaml: "" } : current.data;
  return html`
    ${!missing && html`<${Problem} error=${current.error} />`}
    ${document && html`<${DocumentEditor} key=${document.version} document=${document} onDone=${reload} />`}
    <section aria-labelledby="history">
      <h2 id="history">History</h2>
      <${Result} call=${versions}>${(data) => html`<${History} versions=${data.versions} onDone=${reload} />`}<//>
    </section>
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

function DocumentEditor({ document, onDone }) {
  const allowed = useRole("ADMIN");
  const [text, setText] = useState(draft?.text ?? document.yaml);
  const [version, setVersion] = useState(draft?.version ?? document.version);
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
    setVersion(document.version);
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
        setReview(await reviewOf(text, version));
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
    <${Editor} value=${text} problems=${problems} readOnly=${!allowed || running} onInput=${edit} />
    ${error && problems.length === 0 && html`<${DocumentError} error=${error} />`}
    ${allowed &&
    html`
      <p class="actions">
        <button type="button" class="primary" disabled=${!changed || problems.length > 0 || running} onClick=${showReview}>Review changes</button>
        <button type="button" disabled=${!changed || running} onClick=${discard}>Discard changes</button>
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

function History({ versions, onDone }) {
  const [shown, setShown] = useState();
  const { running, error, run } = useAction();
  const allowed = useRole("ADMIN");
  const show = (version) =>
    run(async () => {
      const document = await get(paths.document({ version }));
      const base = versions[0].version;
      setShown({ document, base, review: await reviewOf(document.yaml, base).catch((objection) => ({ objection, warnings: [] })) });
    });
  if (versions.length === 0) {
    return html`<${Empty}>No versions.<//>`;
  }
  return html`
    <${Problem} error=${error} />
    <${Table} label="Versions of the cluster document">
      <thead><tr><th>Version</th><th>Time</th><th>Author</th><th>Reason</th><th class="number">Bytes</th><${ActionsHeader} /></tr></thead>
      <tbody>
        ${versions.map(
          (version, index) => html`
            <tr key=${version.version}>
              <th>${version.version}</th>
              <td><${Time} at=${version.timeMillis} /></td>
              <td><${Text} value=${version.author} /></td>
              <td><${Text} value=${version.comment} /></td>
              <td class="number">${number(version.yamlBytes)}</td>
              <td>
                ${index === 0
                  ? html`<span class="muted">current</span>`
                  : allowed &&
                    html`<button type="button" class="small" aria-label=${`Roll back to version ${version.version}`} disabled=${running} onClick=${() => show(version.version)}>Roll back</button>`}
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
        version=${shown.base}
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
