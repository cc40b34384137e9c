/** Values with a copy button. */

import { useEffect, useState } from 'preact/hooks';

import { html } from '../lib/html.js';
import { t } from '../lib/i18n.js';
import { Icon } from './icon.js';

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
