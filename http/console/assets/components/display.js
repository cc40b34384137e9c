/** Small parts that show one value, some with a copy button. */

import { useEffect, useLayoutEffect, useState } from 'preact/hooks';

import { formatExact, formatRelative, fullName, html, loginName, Store, t, useStore } from '../lib/index.js';
import { Icon } from './icon.js';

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
 * The mark of a disk or a quota that rejects changes.
 * @param {string | null | undefined} state
 */
export function spaceTag(state) {
  if (state === 'low') return status('warn', t('Low on space'), 'alert');
  return state === 'full' && status('bad', t('Out of space'));
}

/**
 * The mark of a resource that a configuration file manages.
 * @param {Values} resource
 */
export function managedTag({ managedBy: source }) {
  return (
    typeof source === 'string' &&
    html`<div class="managed">${status('neutral', t('Managed by {source}', { source }), 'lock')}</div>`
  );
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

/**
 * Returns the path of an uploaded picture.
 *
 * Decision: only the console's own server is asked. Another host, which a user has chosen, would see the administrator's
 * IP address.
 * @param {string | null} [url]
 */
const uploadPath = (url) => url?.match(/\/tenants\/[\w-]+\/pictures\/pic_\w+$/)?.[0];

/**
 * An uploaded picture, or initials.
 * @param {{ name: string, kind?: string, url?: string | null }} props
 */
export function Avatar({ name, kind = '', url }) {
  const initials = name.split(/\s+/, 2).map((word) => word.match(/[\p{L}\p{N}]/u)?.[0] ?? '');
  const path = uploadPath(url);
  const image = path && html`<img src="..${path}" alt="" />`;
  return html`<span class="avatar ${kind}" aria-hidden="true">${initials.join('').toUpperCase()}${image}</span>`;
}

/**
 * The first cell of a row: a picture, initials or an icon, a name and a second line.
 * @param {{ name: string, detail?: Markup, href?: string, icon?: IconName, avatar?: string | null, logo?: string | null }} subject
 */
export function subject({ name, detail, href, icon, avatar, logo }) {
  const picture = html`<${Avatar} name=${name} url=${avatar ?? logo} kind=${logo === undefined ? '' : 'square'} />`;
  return html`
    <div class="person">
      ${icon ? html`<span class="tile"><${Icon} name=${icon} /></span>` : picture}
      <div>
        ${href ? html`<a class="name" href=${href}>${name}</a>` : html`<span class="name">${name}</span>`}
        ${detail && html`<div class="hint">${detail}</div>`}
      </div>
    </div>`;
}

/**
 * @param {Pick<Api.ManagedUser, 'email' | 'firstName' | 'lastName'> & { username?: string | null, avatar?: string | null }} user
 * @param {string} href
 */
export function person(user, href) {
  const name = fullName(user);
  return subject({ name: name || loginName(user), detail: name && loginName(user), href, avatar: user.avatar });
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

/** Reports each text that the administrator copies. It keeps none. */
const copied = new Store('');

/** @param {string} text */
function reportCopy(text) {
  copied.set(text);
  copied.set('');
}

addEventListener('copy', () => reportCopy(String(getSelection())));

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
  async function copy({ currentTarget }) {
    await writeClipboard(text, currentTarget);
    setCopied(true);
    reportCopy(text);
  }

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
    <${ShownOnce} secrets=${[value]} text=${t('Copy this value now. It is shown only once.')} />`;
}

/**
 * The warning beside secrets. Until they are copied, leaving them asks first.
 * @param {{ secrets: string[], text?: string }} props
 */
export function ShownOnce({ secrets, text = t('Copy the secrets now. They are shown only once.') }) {
  const [left, setLeft] = useState(secrets);
  useLayoutEffect(
    () =>
      copied.subscribe(() => {
        const text = copied.value;
        setLeft((left) => left.filter((secret) => !text.includes(secret)));
      }),
    [],
  );
  const question = left.length > 0 ? t('You have not copied the secret, and it is not shown again. Close it?') : null;
  return html`<div class="warning" data-question=${question}><${Icon} name="alert" /><p>${text}</p></div>`;
}
