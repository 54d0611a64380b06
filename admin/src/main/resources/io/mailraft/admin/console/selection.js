// Selections of deliveries, as filters in the address of the page.
import { useContext, useEffect, useState } from "preact/hooks";
import { changeFilters } from "./router.js";
import { Cluster, Field, Text, clean, html, words } from "./ui.js";

/** Name of the filter in the address, field of the selection in the API, label, and example. */
const FILTERS = [
  ["zone", "zones", "Zone", "bulk"],
  ["domain", "domains", "Domain", "example.com"],
  ["receiver", "receivers", "Receiver", "mx.example.com"],
  ["source", "sources", "Source", "192.0.2.10"],
  ["account", "accounts", "Account", "shop"],
  ["key", "apiKeys", "API key", "mr_7kq2m4xw9d"],
  ["sender", "senders", "Sender", "shop@example.com"],
  ["sender-domain", "senderDomains", "Sender domain", "example.com"],
  ["recipient", "recipients", "Recipient", "ada@example.net"],
  ["tag", "tags", "Tag", "spring"],
  ["state", "states", "State", "deferred"],
  ["category", "categories", "Category", "rate_limited"],
  ["message", "messages", "Message", "0199c5d0a1b0010000"],
  ["subject", "subject", "Subject", "invoice"],
  ["older-than", "olderThan", "Older than", "2h"],
  ["newer-than", "newerThan", "Newer than", "1d"],
  ["from", "after", "Submitted from", "2030-01-31T10:00:00Z"],
  ["until", "before", "Submitted before", "2030-01-31T18:00:00Z"],
];

const SINGLE = new Set(["subject", "olderThan", "newerThan", "after", "before"]);
const STATES = ["queued", "active", "deferred", "held", "delivered", "bounced", "expired", "cancelled", "suppressed", "all"];

/** Returns the selection of the API for filters, which are objects like those for `link`. */
export function toSelection(filters) {
  const selection = {};
  for (const [name, field] of FILTERS) {
    const values = [filters[name] ?? []].flat().filter(Boolean);
    if (values.length > 0) {
      selection[field] = SINGLE.has(field) ? values.at(-1) : values;
    }
  }
  return selection;
}

/** Returns the selection of the API for the address of a page. */
export const selectionOf = (query) => toSelection(Object.fromEntries(FILTERS.map(([name]) => [name, query.getAll(name)])));

const valueText = (field, value) => (field === "categories" ? words(value) : value);

/** Returns the filters that a selection of the API has, as pairs of label and value. */
export const describe = (selection) =>
  FILTERS.flatMap(([, field, label]) => [selection[field] ?? []].flat().filter(Boolean).map((value) => [label, valueText(field, value)]));

/** Field that changes a filter of the page when its input is complete. */
export function FilterField({ name, value, toFilter = (text) => text.trim(), ...properties }) {
  const [text, setText] = useState(value);
  useEffect(() => setText(value), [value]);
  return html`<${Field} ...${properties} value=${text} onInput=${setText} onChange=${(event) => changeFilters({ [name]: toFilter(event.currentTarget.value) })} />`;
}

/** Shows the filters of the page, and changes them. */
export function FilterBar({ query }) {
  const { zones } = useContext(Cluster);
  const [name, setName] = useState("domain");
  const [value, setValue] = useState("");
  const example = FILTERS.find(([item]) => item === name)[3];
  const suggestions = { zone: zones.map((zone) => zone.name), state: STATES }[name] ?? [];
  const add = (event) => {
    event.preventDefault();
    const text = value.trim();
    changeFilters({ [name]: SINGLE.has(FILTERS.find(([item]) => item === name)[1]) ? text : [...new Set([...query.getAll(name), text])] });
    setValue("");
  };
  return html`
    <div class="filters">
      ${FILTERS.flatMap(([filter, field, label]) =>
        query.getAll(filter).map(
          (item) => html`
            <span class="chip">
              ${label} <b><${Text} value=${valueText(field, item)} /></b>
              <button
                type="button"
                aria-label=${`Remove filter ${label} ${clean(valueText(field, item))}`}
                onClick=${() => changeFilters({ [filter]: query.getAll(filter).filter((other) => other !== item) })}
              >
                ✕
              </button>
            </span>
          `,
        ),
      )}
      <form onSubmit=${add}>
        <select aria-label="Filter" value=${name} onChange=${(event) => setName(event.currentTarget.value)}>
          ${FILTERS.map(([filter, , label]) => html`<option value=${filter}>${label}</option>`)}
        </select>
        <input
          aria-label="Value of the filter"
          list="filter-values"
          placeholder=${example}
          value=${value}
          required
          autocomplete="off"
          spellcheck="false"
          onInput=${(event) => setValue(event.currentTarget.value)}
        />
        <datalist id="filter-values">${suggestions.map((item) => html`<option value=${item} />`)}</datalist>
        <button>Add filter</button>
      </form>
    </div>
  `;
}
