/** Components that only show values: icons, texts, and SVG graphs that stretch to their box. */

import { useEffect, useState } from 'preact/hooks';

import { formatExact, formatNumber, formatRelative, fullName, html, Store, t, useStore } from '../lib/index.js';

const CIRCLE = 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18';

export const ICONS = {
  activity: 'M3 12h4l3-8 4 16 3-8h4',
  alert: 'M10.3 4 2.6 17.5A2 2 0 0 0 4.3 20.5h15.4a2 2 0 0 0 1.7-3L13.7 4a2 2 0 0 0-3.4 0M12 9.5v4M12 17h.01',
  apps: 'M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z',
  archive: 'M3 4h18v5H3zM5 9v11h14V9M10 13h4',
  ban: `${CIRCLE}M5.7 5.7l12.6 12.6`,
  brush:
    'M12 3a9 9 0 0 0 0 18c2 0 2-1.5 1.5-2.8S14 16 16 16h1.5c2.5 0 3.5-2 3.5-4.5C21 7 17 3 12 3M7.5 12h.01M10 7.5h.01M15.5 8.5h.01',
  building: 'M5 21V4h10v17M15 10h4v11M3 21h18M9 8h2M9 12h2M9 16h2',
  check: 'M5 12.5l4.5 4.5L19 7',
  chevronDown: 'M6 9l6 6 6-6',
  chevronLeft: 'M15 6l-6 6 6 6',
  chevronRight: 'M9 6l6 6-6 6',
  clock: `${CIRCLE}M12 7v5l3 2`,
  close: 'M6 6l12 12M18 6 6 18',
  code: 'M8 7l-5 5 5 5M16 7l5 5-5 5',
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  download: 'M12 4v11M7 11l5 5 5-5M4 20h16',
  external: 'M14 4h6v6M20 4l-9 9M18 14v6H4V6h6',
  globe: `${CIRCLE}M3 12h18M12 3c-5 5-5 13 0 18M12 3c5 5 5 13 0 18`,
  home: 'M4 10.5 12 3.5l8 7V20h-5.5v-6h-5v6H4z',
  info: `${CIRCLE}M12 11v5M12 8h.01`,
  key: 'M8 11.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9M11.2 12.8 20 4M16.5 7.5l3 3',
  layers: 'M12 3l9 5-9 5-9-5zM3 12.5l9 5 9-5M3 17l9 5 9-5',
  link: 'M10 14a4.5 4.5 0 0 0 6.4 0l3-3A4.5 4.5 0 0 0 13 4.6l-1 1M14 10a4.5 4.5 0 0 0-6.4 0l-3 3a4.5 4.5 0 0 0 6.4 6.4l1-1',
  list: 'M9 6h11M9 12h11M9 18h11M4.5 6h.01M4.5 12h.01M4.5 18h.01',
  lock: 'M5 11h14v10H5zM8 11V7a4 4 0 0 1 8 0v4',
  mail: 'M3 5h18v14H3zM3 7l9 6.5L21 7',
  menu: 'M4 6h16M4 12h16M4 18h16',
  minus: 'M6 12h12',
  monitor: 'M3 4h18v12H3zM8 20h8M12 16v4',
  phone: 'M7 3h10v18H7zM12 17.5h.01',
  plus: 'M12 5v14M5 12h14',
  refresh: 'M20 4v5h-5M19.5 9A8 8 0 1 0 20 13',
  search: 'M11 4a7 7 0 1 0 0 14 7 7 0 0 0 0-14M21 21l-5-5',
  selector: 'M8 9l4-4 4 4M8 15l4 4 4-4',
  send: 'M21 3 10.5 13.5M21 3l-6.5 18-4-7.5L3 9.5z',
  server: 'M3 4h18v6.5H3zM3 13.5h18V20H3zM7 7.3h.01M7 16.8h.01',
  shield: 'M12 3l8 3v6c0 4.5-3.2 7.7-8 9-4.8-1.3-8-4.5-8-9V6zM9 12l2 2 4-4',
  signIn: 'M14 4h6v16h-6M10 8l4 4-4 4M14 12H3',
  signOut: 'M10 4H4v16h6M17 8l4 4-4 4M21 12H10',
  star: 'M12 3.5l2.6 5.5 5.9.8-4.3 4.2 1 5.9-5.2-2.9-5.2 2.9 1-5.9L3.5 9.8l5.9-.8z',
  terminal: 'M4 7l5 5-5 5M12 18h8',
  upload: 'M12 16V5M7 9l5-5 5 5M4 20h16',
  user: 'M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8M5 21a7 6 0 0 1 14 0',
  users:
    'M9 4a3.8 3.8 0 1 0 0 7.6A3.8 3.8 0 0 0 9 4M2.5 20.5a6.5 5.5 0 0 1 13 0M16 4.3a3.8 3.8 0 0 1 0 7M18.5 15.7c1.8 1 3 2.7 3 4.8',
};

/** @param {{ name: IconName }} props */
export function Icon({ name }) {
  return html`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d=${ICONS[name]} /></svg>`;
}

/** @type {Record<Tone, { icon: IconName, notice: string }>} */
const TONES = {
  good: { icon: 'check', notice: 'done' },
  warn: { icon: 'clock', notice: 'warning' },
  bad: { icon: 'alert', notice: 'problem' },
  neutral: { icon: 'minus', notice: 'note' },
};

const DASH = '—';

const clock = new Store(0);
setInterval(() => clock.set(Date.now()), 5000);

/**
 * A status has a text and an icon, never only a colour.
 * @param {Tone} tone
 * @param {string} text
 * @param {IconName} [icon]
 */
export function status(tone, text, icon = TONES[tone].icon) {
  return html`<span class="tag ${tone}"><${Icon} name=${icon} />${text}</span>`;
}

/**
 * Shows the first texts, and the number of the others.
 * @param {string[]} texts
 */
export function tags(texts, max = 3) {
  if (texts.length === 0) return none();
  const others = texts.slice(max);
  return html`
    <span class="tags">
      ${texts.slice(0, max).map((text) => html`<span class="tag">${text}</span>`)}
      ${others.length > 0 && html`<span class="tag" tabindex="0" title=${others.join(', ')}>+${others.length}</span>`}
    </span>`;
}

/** The placeholder for an absent value. */
export function none(text = DASH) {
  return html`<span class="soft ${text === DASH ? 'blank' : ''}">${text}</span>`;
}

/**
 * A relative time. Focus and hover show the exact one.
 * @param {string | number | null | undefined} value
 */
export function time(value, absent = t('Never')) {
  return value ? html`<${RelativeTime} value=${value} />` : none(absent);
}

/** @param {{ value: string | number }} props */
function RelativeTime({ value }) {
  useStore(clock);
  return html`
    <time tabindex="0" datetime=${new Date(value).toISOString()} title=${formatExact(value)}>${formatRelative(value)}</time>`;
}

/** @param {{ tone: Tone, action?: Markup, children: Markup }} props */
export function Notice({ tone, action, children }) {
  const icon = { good: 'check', warn: 'alert', bad: 'alert', neutral: 'info' }[tone];
  return html`
    <div class="notice ${TONES[tone].notice}"><${Icon} name=${icon} /><div class="grow">${children}</div>${action}</div>`;
}

/** @param {{ name: string, picture?: string | null, kind?: string }} props */
export function Avatar({ name, picture, kind = '' }) {
  const [isBroken, setBroken] = useState(false);
  if (picture?.startsWith('https://') && !isBroken) {
    return html`
      <img class="avatar ${kind}" src=${picture} alt="" referrerpolicy="no-referrer" onError=${() => setBroken(true)} />`;
  }
  const initials = name.split(/\s+/, 2).map((word) => word.match(/[\p{L}\p{N}]/u)?.[0] ?? '');
  return html`<span class="avatar ${kind}" aria-hidden="true">${initials.join('').toUpperCase()}</span>`;
}

/**
 * The first cell of a row: a picture or an icon, a name and a second line.
 * @param {{ name: string, detail?: Markup, href?: string, icon?: IconName, picture?: string | null }} subject
 */
export function subject({ name, detail, href, icon, picture }) {
  return html`
    <div class="person">
      ${
        icon
          ? html`<span class="tile"><${Icon} name=${icon} /></span>`
          : html`<${Avatar} name=${name} picture=${picture} />`
      }
      <div>
        ${href ? html`<a class="name" href=${href}>${name}</a>` : html`<span class="name">${name}</span>`}
        ${detail && html`<div class="hint">${detail}</div>`}
      </div>
    </div>`;
}

/**
 * @param {Pick<Api.ManagedUser, 'email' | 'firstName' | 'lastName' | 'avatar'>} user
 * @param {string} href
 */
export function person(user, href) {
  const name = fullName(user);
  return subject({ name: name || user.email, detail: name && user.email, picture: user.avatar, href });
}

/**
 * Labels with their values.
 * @param {[string, Markup][]} entries
 */
export function facts(entries) {
  return html`
    <dl class="facts">${entries.map(([label, value]) => html`<div><dt>${label}</dt><dd>${value}</dd></div>`)}</dl>`;
}

const CONFIRMED_MS = 2000;

/**
 * @param {string} text
 * @param {HTMLElement} button
 */
async function writeClipboard(text, button) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  // Without HTTPS, browsers copy only a selection.
  const source = Object.assign(document.createElement('textarea'), { className: 'unseen', value: text });
  button.after(source);
  source.select();
  document.execCommand('copy');
  source.remove();
  button.focus();
}

/**
 * A button with an icon and a `label` for screen readers. With `hasText`, the label is visible.
 * @param {{ text: string, label: string, icon?: IconName, hasText?: boolean }} props
 */
export function CopyButton({ text, label, icon = 'copy', hasText = false }) {
  const [isCopied, setCopied] = useState(false);
  useEffect(() => {
    const timer = setTimeout(setCopied, CONFIRMED_MS, false);
    return () => clearTimeout(timer);
  }, [isCopied]);

  /** @param {{ currentTarget: HTMLElement }} event */
  const copy = ({ currentTarget }) => writeClipboard(text, currentTarget).then(() => setCopied(true));
  return html`
    <button type="button" class="ghost small quiet ${hasText ? '' : 'square'}" onClick=${copy}>
      <${Icon} name=${isCopied ? 'check' : icon} />
      <span class=${hasText ? '' : 'unseen'} aria-live="polite">${isCopied ? t('Copied') : label}</span>
    </button>`;
}

/**
 * An id within a line of text.
 * @param {{ value: string }} props
 */
export function Id({ value }) {
  return html`
    <span class="id"><code>${value}</code><${CopyButton} text=${value} label=${t('Copy {name}', { name: value })} /></span>`;
}

/**
 * A labelled value that looks like a field.
 * @param {{ label: string, value: string, hint?: string }} props
 */
export function CopyField({ label, value, hint }) {
  return html`
    <div class="copy-field">
      <p class="name">${label}</p>
      <div class="copy">
        <code>${value}</code><${CopyButton} text=${value} label=${t('Copy {name}', { name: label })} />
      </div>
      ${hint && html`<p class="hint">${hint}</p>`}
    </div>`;
}

/** @param {{ code: string }} props */
export function CodeBlock({ code }) {
  return html`<div class="code-block"><pre>${code}</pre><${CopyButton} text=${code} label=${t('Copy code')} /></div>`;
}

/** @param {{ value: unknown }} props */
export function Json({ value }) {
  return html`<${CodeBlock} code=${JSON.stringify(value, null, 2)} />`;
}

/**
 * A value that the server shows once.
 * @param {{ label: string, value: string }} props
 */
export function Secret({ label, value }) {
  return html`
    <${CopyField} label=${label} value=${value} />
    <div class="warning"><${Icon} name="alert" /><p>${t('Copy this value now. It is shown only once.')}</p></div>`;
}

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
