// Search for messages by recipient, sender, subject, Message-ID, tag or id, and by time, account and domain.
import { useEffect, useRef, useState } from "preact/hooks";
import { get, paths } from "../api.js";
import { ExportDeliveries } from "../export.js";
import { LogSearch } from "../log.js";
import { RefusedSubmissions } from "../refused.js";
import { changeFilters, link, open } from "../router.js";
import { FilterField } from "../selection.js";
import { Choice, DeliveryState, Empty, Problem, Table, Text, Time, html, number } from "../ui.js";

const ID = /^[0-9a-f]{18}$/;
const DOMAIN = /^[^\s.]+\.\S+$/;
const PAGE_SIZE = 50;
/** Calls of each search for one click. A call checks a limited number of messages, so it can find none although older ones match. */
const CALLS = 20;
const FILTERS = ["q", "state", "from", "until", "account", "domain", "sender-domain"];
/** Choice among the states that shows only refused submissions, which never became messages. */
const REFUSED = "refused";
const STATES = [["", "any"], "queued", "active", "deferred", "held", "delivered", "bounced", "expired", "cancelled", "suppressed", REFUSED];

/** Opens the message with this id, or searches for the text. */
export function search(text, filters = {}) {
  const term = text.trim();
  open(ID.test(term) ? link(["messages", term]) : link(["messages"], { ...filters, q: term }));
}

/** Returns the meanings of a text, because each search of the API has only one. */
function meanings(text) {
  if (text === "") {
    return [{}];
  }
  if (text === "<>") {
    return [{ sender: text }];
  }
  if (text.startsWith("@")) {
    return [{ recipient: text }];
  }
  if (text.startsWith("<")) {
    return [{ messageId: text }];
  }
  if (text.includes("@")) {
    return [{ recipient: text }, { sender: text }, { messageId: text }];
  }
  return [{ subject: text }, { tag: text }, ...(DOMAIN.test(text) ? [{ recipient: "@" + text }] : [])];
}

/** Returns the parameters of the searches for the filters of the page. */
function searches({ q, state, from, until, account, domain, "sender-domain": senderDomain }) {
  const suffix = domain && "@" + domain.toLowerCase();
  return (state === REFUSED ? [] : meanings(q))
    .filter(({ recipient }) => !recipient || recipient.toLowerCase().endsWith(suffix))
    .map((meaning) => ({ recipient: suffix, ...meaning, state, after: from, before: until, account, senderDomain }));
}

/** Returns the selection of all deliveries that a search finds. */
function selectionOf({ recipient, sender, tag, subject, messageId, state, after, before, account, senderDomain }) {
  const lists = { recipients: recipient, senders: sender, tags: tag, states: state || "all", accounts: account, senderDomains: senderDomain };
  return { subject, messageId, after, before, ...Object.fromEntries(Object.entries(lists).map(([field, value]) => [field, value ? [value] : []])) };
}

const newestFirst = (one, other) => (one.id < other.id ? 1 : -1);

/** Loads the pages of all searches, and combines their messages. */
function useSearch(queries) {
  const key = JSON.stringify(queries);
  const [result, setResult] = useState({ messages: [], rest: [] });
  const shown = useRef();
  shown.current = key;
  const load = async (first, before) => {
    const found = new Map(before.map((message) => [message.id, message]));
    let rest = first;
    const show = (state) => shown.current === key && setResult({ key, messages: [...found.values()].sort(newestFirst), rest, ...state });
    try {
      for (let call = 0; call < CALLS && rest.length > 0 && found.size < before.length + PAGE_SIZE && shown.current === key; call++) {
        show({ loading: true });
        const pages = await Promise.all(rest.map((query) => get(paths.messages({ ...query, limit: PAGE_SIZE }))));
        pages.flatMap((page) => page.messages).forEach((message) => found.set(message.id, message));
        rest = rest.map((query, index) => ({ ...query, cursor: pages[index].next })).filter((query) => query.cursor);
      }
      show({});
    } catch (error) {
      show({ error, rest: [] });
    }
  };
  useEffect(() => {
    load(queries, []);
    return () => (shown.current = shown.current === key ? undefined : shown.current);
  }, [key]);
  return result.key === key ? { ...result, more: () => load(result.rest, result.messages) } : { messages: [], rest: [], loading: true };
}

/** Field for a local time. The address has the time in UTC, so that a link shows the same mail everywhere. */
function TimeField({ value, ...properties }) {
  const time = new Date(value);
  const local = time >= 0 ? new Date(time - time.getTimezoneOffset() * 60000).toISOString().slice(0, 16) : "";
  // While a year is typed, it is a year of the first millennium.
  const toFilter = (text) => (text === "" ? "" : new Date(text) >= 0 ? new Date(text).toISOString() : value);
  return html`<${FilterField} type="datetime-local" max="9999-12-31T23:59" value=${local} toFilter=${toFilter} ...${properties} />`;
}

export function Messages({ route }) {
  const filters = Object.fromEntries(FILTERS.map((name) => [name, route.query.get(name) ?? ""]));
  const { q: text, state, from, until, account, domain } = filters;
  const queries = searches(filters);
  const { messages, rest, loading, error, more } = useSearch(queries);
  const address = !text.includes("@") && DOMAIN.test(text) ? "@" + text : text;
  // The list of refused submissions has none of these filters, and the delivery log only those for the time.
  const isNarrowed = account || domain || filters["sender-domain"];
  const showsRefused = state === REFUSED || (!state && !isNarrowed && !from && !until && address.includes("@") && !address.startsWith("<"));
  const field = (name) => ({ name, value: filters[name] });
  const domainField = (name) => ({ ...field(name), toFilter: (value) => value.trim().replace(/^@/, "") });
  const nothing = `No message matches. ${queries.some((query) => query.subject) ? "The subject is searched by whole words. " : ""}Mail that has ended is found as long as its timeline is kept, by default for seven days.`;
  return html`
    <h1>Messages</h1>
    <div class="toolbar">
      <${SearchForm} value=${text} filters=${filters} label="Address, domain, Message-ID, words of the subject, tag or id" />
      ${queries.length > 0 && html`<${ExportDeliveries} selections=${queries.map(selectionOf)} />`}
    </div>
    <div class="conditions">
      <${Choice} label="State" value=${state} options=${STATES} onChange=${(value) => changeFilters({ state: value })} />
      ${state !== REFUSED &&
      html`
        <${FilterField} label="Account" ...${field("account")} />
        <${FilterField} label="Recipient domain" ...${domainField("domain")} />
        <${FilterField} label="Sender domain" ...${domainField("sender-domain")} />
        <${TimeField} label="Submitted from" ...${field("from")} />
        <${TimeField} label="Submitted before" ...${field("until")} />
      `}
    </div>
    <${Problem} error=${error} />
    ${messages.length > 0 && html`<${MessageTable} messages=${messages} />`}
    ${state !== REFUSED && messages.length === 0 && !loading && !error && html`<${Empty}>${rest.length > 0 ? "None of the newest messages matches. Search older mail, or choose a time." : nothing}<//>`}
    <p>
      ${rest.length > 0 && html`<button type="button" disabled=${loading} onClick=${more}>Search older mail</button>`}
      ${loading && html` <span class="muted" role="status">Searching…</span>`}
    </p>
    ${showsRefused && html`<${RefusedSubmissions} key=${address} address=${address} always=${state === REFUSED} />`}
    ${state !== REFUSED && !isNarrowed && text.indexOf("@") > 0 && !loading && html`<${LogSearch} key=${text + from + until} text=${text} from=${from} until=${until} atOnce=${messages.length === 0} />`}
  `;
}

export function SearchForm({ value = "", filters, label, shortcut = false }) {
  const [text, setText] = useState(value);
  useEffect(() => setText(value), [value]);
  const submit = (event) => {
    event.preventDefault();
    search(text, filters);
  };
  return html`
    <form class="search" role="search" aria-label=${label} onSubmit=${submit}>
      <input
        type="search"
        aria-label=${label}
        placeholder=${label}
        value=${text}
        autocomplete="off"
        spellcheck="false"
        data-shortcut=${shortcut ? "/" : undefined}
        onInput=${(event) => setText(event.currentTarget.value)}
      />
      ${!shortcut && html`<button>Search</button>`}
    </form>
  `;
}

const MessageTable = ({ messages }) => html`
  <${Table} label="Messages">
    <thead>
      <tr><th>Recipient</th><th>State</th><th>Subject</th><th>Accepted</th><th>Sender</th><th>Last reply</th></tr>
    </thead>
    <tbody>
      ${messages.map((message) => {
        const [first = {}] = message.deliveries;
        return html`
          <tr key=${message.id}>
            <th>
              <a href=${link(["messages", message.id])}><${Text} value=${first.recipient} /></a>
              ${message.recipients > 1 && html` <span class="muted">+${number(message.recipients - 1)}</span>`}
            </th>
            <td>${first.state && html`<${DeliveryState} delivery=${first} />`}</td>
            <td class="subject"><${Text} value=${message.subject || "no subject"} /></td>
            <td><${Time} at=${message.accepted} /></td>
            <td><${Text} value=${message.from || "<>"} /></td>
            <td class="reason"><${Text} class="reply" value=${first.reply} /></td>
          </tr>
        `;
      })}
    </tbody>
  <//>
`;
