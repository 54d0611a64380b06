// Line charts over time, each with a table of the same numbers.
import { useEffect, useRef, useState } from "preact/hooks";
import { clock, compact, html, number } from "./ui.js";

const HEIGHT = 180;
const TABLE_ROWS = 30;
const SPAN_MIN_SECONDS = 300;

/** uPlot is a classic script, so it is a global variable. */
const { uPlot } = window;

const DAY = new Intl.DateTimeFormat("en", { month: "short", day: "numeric", timeZone: "UTC" });
const DAY_STEPS = [1, 2, 7, 14, 30, 60, 120].map((days) => days * 86400);

const DAY_MILLIS = 86400000;
const timeText = (millis, days) => (!days ? clock(millis) : millis + DAY_MILLIS > Date.now() ? "today so far" : new Date(millis).toISOString().slice(0, 10));

function options(series, days, width, colors, onCursor) {
  const axis = {
    stroke: colors("--muted"),
    grid: { stroke: colors("--line"), width: 1 },
    ticks: { show: false },
    font: "12px system-ui, sans-serif",
  };
  return {
    width,
    height: HEIGHT,
    legend: { show: false },
    padding: [8, 24, 0, 0],
    cursor: { y: false, points: { size: 6 }, drag: { x: false, y: false } },
    scales: {
      x: { time: !days, range: (_, min, max) => [Math.min(min, max - SPAN_MIN_SECONDS), max] },
      y: { range: (_, __, max) => [0, Math.max(4, max * 1.1)] },
    },
    axes: [
      days
        ? { ...axis, size: 28, space: 70, incrs: DAY_STEPS, values: (_, times) => times.map((time) => DAY.format(time * 1000)) }
        : { ...axis, size: 28, space: 70, values: (_, times) => times.map((time) => clock(time * 1000).slice(-5)) },
      { ...axis, size: 48, space: 40, values: (_, values) => values.map((value) => (Number.isInteger(value) ? compact(value) : "")) },
    ],
    series: [
      {},
      ...series.map(({ color, fill }) => ({
        stroke: colors(color),
        width: 1.5,
        fill: fill ? colors(color + "-fill") : undefined,
        points: { show: false },
      })),
    ],
    hooks: { setCursor: [(plot) => onCursor(plot.cursor.idx ?? undefined)] },
  };
}

/**
 * Chart with a legend that shows the numbers at the pointer, or else the last ones.
 *
 * @param label what the chart shows, for screen readers and the table
 * @param times Unix milliseconds, in ascending order
 * @param days whether the times are days of UTC
 * @param series objects with `label`, `color` (name of a CSS variable), `values`, and optionally `fill`
 */
export function Chart({ label, times, days = false, series }) {
  const element = useRef();
  const plot = useRef();
  const [index, setIndex] = useState();
  const [theme, setTheme] = useState(0);
  const data = [times.map((time) => time / 1000), ...series.map(({ values }) => values)];
  const latest = useRef(data);
  latest.current = data;
  const names = series.map((item) => item.label).join();

  useEffect(() => {
    const style = getComputedStyle(document.documentElement);
    const probe = document.createElement("span");
    element.current.append(probe);
    // The variables contain light-dark(), which the canvas does not understand.
    const colors = (name) => {
      probe.style.color = style.getPropertyValue(name);
      return getComputedStyle(probe).color;
    };
    plot.current = new uPlot(options(series, days, element.current.clientWidth, colors, setIndex), latest.current, element.current);
    probe.remove();
    const resize = new ResizeObserver(([entry]) => plot.current.setSize({ width: entry.contentRect.width, height: HEIGHT }));
    resize.observe(element.current);
    return () => {
      resize.disconnect();
      plot.current.destroy();
    };
  }, [names, days, theme]);
  useEffect(() => plot.current.setData(latest.current), [data.flat().join()]);
  useEffect(() => {
    const update = () => setTheme((last) => last + 1);
    const preference = matchMedia("(prefers-color-scheme: dark)");
    preference.addEventListener("change", update);
    addEventListener("themechange", update);
    return () => {
      preference.removeEventListener("change", update);
      removeEventListener("themechange", update);
    };
  }, []);

  const shown = index !== undefined && index < times.length ? index : times.length - 1;
  return html`
    <figure class="chart">
      <figcaption>
        <span class="legend">
          ${series.map(
            (item) => html`
              <span>
                <i class="swatch" style=${{ background: `var(${item.color})` }}></i>${item.label} <b>${number(item.values[shown])}</b>
              </span>
            `,
          )}
        </span>
        <span class="muted">${times.length > 0 && timeText(times[shown], days)}</span>
      </figcaption>
      <div ref=${element} class="plot" role="img" aria-label=${`${label}. The table below has the numbers.`}></div>
      <details>
        <summary>Table</summary>
        <${NumberTable} label=${label} times=${times} days=${days} series=${series} />
      </details>
    </figure>
  `;
}

/** Sums of the values in at most 30 steps. */
function NumberTable({ label, times, days, series }) {
  const step = Math.ceil(times.length / TABLE_ROWS);
  const starts = times.map((_, index) => index).filter((index) => index % step === 0);
  return html`
    <div class="table" role="group" aria-label=${label} tabindex="0">
      <table>
        <thead>
          <tr>
            <th>From</th>
            ${series.map((item) => html`<th class="number">${item.label}</th>`)}
          </tr>
        </thead>
        <tbody>
          ${starts.map(
            (start) => html`
              <tr>
                <td>${timeText(times[start], days)}</td>
                ${series.map(
                  (item) => html`<td class="number">${number(item.values.slice(start, start + step).reduce((sum, value) => sum + value, 0))}</td>`,
                )}
              </tr>
            `,
          )}
        </tbody>
      </table>
    </div>
  `;
}
