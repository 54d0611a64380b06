// Deliverability: the statistics of all mail, or of the filters in the address.
import { PROPERTIES, Report, deliveriesLink, periodFilters } from "../report.js";
import { changeFilters, link } from "../router.js";
import { Text, clean, html } from "../ui.js";

export function Deliverability({ route }) {
  const filters = Object.fromEntries(Object.keys(PROPERTIES).flatMap((name) => (route.query.get(name) ? [[name, route.query.get(name)]] : [])));
  const chips = Object.entries(filters).map(([name, value]) => {
    const [label, , page] = PROPERTIES[name];
    const text = html`<b><${Text} value=${value} /></b>`;
    return html`
      <span class="chip">
        ${label} ${page ? html`<a href=${link([page, value], periodFilters(route.query))}>${text}</a>` : text}
        <button type="button" aria-label=${`Remove filter ${label} ${clean(value)}`} onClick=${() => changeFilters({ [name]: "" })}>✕</button>
      </span>
    `;
  });
  return html`
    <h1>Deliverability</h1>
    ${chips.length > 0 && html`<div class="filters">${chips} <a href=${deliveriesLink(filters, { state: "delivered" })}>Delivered messages</a></div>`}
    <${Report} route=${route} filters=${filters} />
  `;
}
