/** Graphs as SVG. They stretch to their box; their labels are HTML and keep their size. */

import { formatNumber, formatRelative, html, t } from '../lib/index.js';

const HEIGHT = 100;
const WIDTH = 360;
const COLORS = 5;
/** Widths in minutes for less than an hour of data. */
const SPANS = [2, 5, 15, 30];

/**
 * Returns the lowest round number that is at least as large as all values, and has a round half.
 * @param {number[]} values
 */
function ceiling(values) {
  const max = Math.max(...values, 2);
  const magnitude = 10 ** Math.floor(Math.log10(max));
  return ([1, 2, 4, 6, 8].find((step) => step * magnitude >= max) ?? 10) * magnitude;
}

/** @param {{ label: string, max: number, from?: string, to?: string, children: Markup }} props */
function Plot({ label, max, from, to, children }) {
  return html`
    <div class="plot">
      <div class="scale" aria-hidden="true">${[max, max / 2, 0].map((value) => html`<span>${formatNumber(value)}</span>`)}</div>
      <svg viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" role="img" aria-label=${label}>
        <path class="grid" d="M0 0H${WIDTH}M0 ${HEIGHT / 2}H${WIDTH}M0 ${HEIGHT}H${WIDTH}" />
        ${children}
      </svg>
      <div class="span" aria-hidden="true"><span>${from}</span><span>${to}</span></div>
    </div>`;
}

/**
 * @param {string} label
 * @param {{ label: string, value: number }[]} bars
 * @param {number} color index of the colour
 */
export function barChart(label, bars, color) {
  const max = ceiling(bars.map(({ value }) => value));
  const step = WIDTH / bars.length;
  const filled = bars.filter(({ value }) => value > 0).map((bar) => `${bar.label}: ${formatNumber(bar.value)}`);
  return html`
    <${Plot} label=${[label, ...filled].join('; ')} max=${max} from=${bars[0]?.label} to=${bars.at(-1)?.label}>
      ${bars.map((bar, index) => {
        const height = Math.max((bar.value / max) * HEIGHT, 1);
        return html`
          <rect class="series-${color}" x=${(index + 0.15) * step} y=${HEIGHT - height} width=${step * 0.7} height=${height}>
            <title>${bar.label}: ${formatNumber(bar.value)}</title>
          </rect>`;
      })}
    <//>`;
}

/**
 * One line for each series, over the last hour or since the start of the nodes. The legend has the latest values.
 * @param {string} label
 * @param {{ name: string, points: { at: string, value: number }[] }[]} series
 */
export function hourChart(label, series) {
  const points = series.flatMap(({ points }) => points);
  const max = ceiling(points.map(({ value }) => value));
  const times = points.map(({ at }) => Date.parse(at));
  const end = Math.max(...times);
  const minutes = SPANS.find((minutes) => end - Math.min(...times) <= minutes * 60_000) ?? 60;
  /** @param {{ at: string, value: number }} point */
  const position = ({ at, value }) =>
    `${Math.max(WIDTH * (1 - (end - Date.parse(at)) / (minutes * 60_000)), 0)},${HEIGHT * (1 - value / max)}`;
  return html`
    <${Plot} label=${label} max=${max} from=${formatRelative(Date.now() - minutes * 60_000)} to=${t('now')}>
      ${series.map(
        ({ points }, index) =>
          html`<polyline class="series-${index % COLORS}" points=${points.map(position).join(' ')} />`,
      )}
    <//>
    <ul class="legend">
      ${series.map(({ name, points }, index) => {
        const latest = points.at(-1);
        return html`<li class="series-${index % COLORS}">${name} <b>${latest ? formatNumber(latest.value) : '—'}</b></li>`;
      })}
    </ul>`;
}
