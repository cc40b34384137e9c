/** A short message at the edge of the window, which screen readers announce. */

import { useEffect } from 'preact/hooks';

import { useStore } from '../lib/hooks.js';
import { html } from '../lib/html.js';
import { Store } from '../lib/store.js';
import { Icon } from './icon.js';

const SHOWN_MS = 5000;

const toast = new Store(/** @type {{ text: string, icon: IconName } | undefined} */ (undefined));

/**
 * @param {string} text
 * @param {IconName} [icon]
 */
export function showToast(text, icon = 'check') {
  toast.set({ text, icon });
}

export function ToastHost() {
  const shown = useStore(toast);
  useEffect(() => {
    const timer = setTimeout(() => toast.set(undefined), SHOWN_MS);
    return () => clearTimeout(timer);
  }, [shown]);
  return html`
    <div role="status">${shown && html`<p class="toast"><${Icon} name=${shown.icon} />${shown.text}</p>`}</div>`;
}
