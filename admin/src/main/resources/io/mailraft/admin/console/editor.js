// Editor of the cluster document: line numbers, errors at their lines, and completion of keys and values.
import { useEffect, useRef, useState } from "preact/hooks";
import { Text, html } from "./ui.js";

const SUGGESTIONS_MAX = 12;

/** Paths of all keys, like "zones.*.pool[].address", and of values, like "zones.*.ipv6=never". */
let paths = [];

export async function loadKeys() {
  if (paths.length === 0) {
    const response = await fetch(new URL("document-keys.txt", import.meta.url));
    paths = (await response.text()).split("\n").filter(Boolean);
  }
}

const indentation = (line) => line.length - line.trimStart().length;

/** Returns the keys above a line, from the outermost one; a list item is part of its key: "pool[]". */
function parents(lines, row) {
  const result = [];
  const current = lines[row].replace(/^(\s*)- /, "$1  ");
  let limit = indentation(current);
  let inItem = /^\s*- /.test(lines[row]);
  for (let index = row - 1; index >= 0 && (limit > 0 || inItem); index--) {
    const line = lines[index];
    const own = indentation(line);
    const key = /^\s*(- )?("[^"]*"|'[^']*'|[^\s:#][^:]*):/.exec(line);
    if (/^\s*- /.test(line) && own < limit) {
      inItem = true;
      limit = own;
    } else if (key && (own < limit || (inItem && own <= limit))) {
      result.unshift(key[2] + (inItem ? "[]" : ""));
      inItem = false;
      limit = own;
    }
  }
  return result;
}

/** Returns the part of a known path that a path of the document matches, or undefined. */
function matches(known, actual) {
  return (
    known.length >= actual.length &&
    actual.every((key, index) => known[index] === key || (known[index].startsWith("*") && known[index].endsWith("[]") === key.endsWith("[]")))
  );
}

/** Returns what can be written at the cursor: `from` is the start of the word, `items` are its possible texts. */
export function complete(text, position, documentPaths = paths) {
  const before = text.slice(0, position);
  const lines = before.split("\n");
  const line = lines.at(-1);
  const above = parents(lines, lines.length - 1);
  const value = /^\s*(?:- )?([^\s:#]+): +(\S*)$/.exec(line);
  const found = new Set();
  if (value) {
    const actual = [...above, value[1]];
    for (const path of documentPaths) {
      const [key, option] = path.split("=");
      const known = key.split(".");
      if (option && known.length === actual.length && matches(known, actual)) {
        found.add(option);
      }
    }
    return result(found, value[2], position);
  }
  const word = /^\s*(?:- )?([^\s:#]*)$/.exec(line);
  if (!word) {
    return { from: position, items: [] };
  }
  for (const path of documentPaths) {
    const known = path.split("=")[0].split(".");
    if (known.length > above.length && matches(known, above)) {
      const key = known[above.length].replace("[]", "");
      if (key !== "*") {
        found.add(key + ": ");
      }
    }
  }
  return result(found, word[1], position);
}

function result(found, word, position) {
  const items = [...found].filter((item) => item.startsWith(word) && item.trim() !== word + ":" && item !== word).sort();
  return { from: position - word.length, items: items.slice(0, SUGGESTIONS_MAX) };
}

/** @param problems objects with `line` (from 1) and `text` */
export function Editor({ value, problems, readOnly, onInput }) {
  const area = useRef();
  const [suggestions, setSuggestions] = useState({ items: [] });
  const [chosen, setChosen] = useState(0);
  const lines = value.split("\n");
  const widest = lines.reduce((most, line) => Math.max(most, line.length), 0);

  useEffect(() => {
    loadKeys().catch(() => {}); // The editor works without completion.
  }, []);

  /** Enter in an empty line must not insert a key, so only Ctrl+Space shows all keys. */
  const suggest = (withoutWord) => {
    const { value: text, selectionStart: position, selectionEnd } = area.current;
    const found = position === selectionEnd ? complete(text, position) : { items: [] };
    setChosen(0);
    setSuggestions(withoutWord || found.from < position ? found : { items: [] });
  };
  const accept = (item) => {
    // Keeps the browser's undo, unlike an assignment.
    area.current.setSelectionRange(suggestions.from, area.current.selectionStart);
    area.current.focus();
    document.execCommand("insertText", false, item);
    setSuggestions({ items: [] });
  };
  const onKeyDown = (event) => {
    const { items } = suggestions;
    if (event.key === " " && event.ctrlKey) {
      event.preventDefault();
      suggest(true);
    } else if (items.length > 0 && (event.key === "ArrowDown" || event.key === "ArrowUp")) {
      event.preventDefault();
      setChosen((chosen + (event.key === "ArrowDown" ? 1 : items.length - 1)) % items.length);
    } else if (items.length > 0 && event.key === "Enter") {
      event.preventDefault();
      accept(items[chosen]);
    } else if (items.length > 0 && event.key === "Escape") {
      setSuggestions({ items: [] });
    }
  };

  const row = suggestions.items.length > 0 ? value.slice(0, suggestions.from).split("\n") : [];
  return html`
    <div class="editor" style=${{ "--lines": lines.length, "--columns": widest }}>
      <div class="lines" aria-hidden="true">${lines.map((_, index) => index + 1).join("\n")}</div>
      ${problems.map((problem) => html`<div class="mark" style=${{ "--line": problem.line }} title=${problem.text}></div>`)}
      <textarea
        ref=${area}
        aria-label="Cluster document"
        aria-autocomplete="list"
        aria-controls="suggestions"
        aria-activedescendant=${suggestions.items.length > 0 ? `suggestion-${chosen}` : undefined}
        aria-invalid=${problems.length > 0}
        value=${value}
        readonly=${readOnly}
        wrap="off"
        spellcheck="false"
        autocomplete="off"
        autocapitalize="off"
        onKeyDown=${onKeyDown}
        onBlur=${() => setSuggestions({ items: [] })}
        onInput=${(event) => {
          onInput(event.currentTarget.value);
          suggest(false);
        }}
      ></textarea>
      <ul
        id="suggestions"
        role="listbox"
        aria-label="Keys and values"
        hidden=${suggestions.items.length === 0}
        style=${{ "--line": row.length, "--column": row.at(-1)?.length ?? 0 }}
      >
        ${suggestions.items.map(
          (item, index) => html`
            <li
              id=${`suggestion-${index}`}
              role="option"
              aria-selected=${index === chosen}
              onMouseDown=${(event) => {
                event.preventDefault();
                accept(item);
              }}
            >
              ${item.replace(": ", "")}
            </li>
          `,
        )}
      </ul>
    </div>
    ${problems.length > 0 &&
    html`
      <ul class="problem-lines" role="alert">
        ${problems.map(
          (problem) => html`
            <li>
              <button type="button" class="link" onClick=${() => select(area.current, problem.line)}>Line ${problem.line}</button> <${Text} value=${problem.text} />
            </li>
          `,
        )}
      </ul>
    `}
  `;
}

function select(area, line) {
  const lines = area.value.split("\n");
  const start = lines.slice(0, line - 1).reduce((sum, text) => sum + text.length + 1, 0);
  area.focus();
  area.setSelectionRange(start, start + (lines[line - 1] ?? "").length);
}
