/** What appears above a page: the modal dialog and the toast. Both survive a reload of the list behind them. */

import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';

import { html, Store, t, useStore } from '../lib/index.js';
import { Icon } from './icon.js';

const dialog = new Store(/** @type {Markup} */ (undefined));

addEventListener('hashchange', closeDialog);

/** @param {Markup} content markup with a `Dialog` */
export function showDialog(content) {
  if (!dialog.value) dialog.set(content);
}

export function closeDialog() {
  dialog.set(undefined);
}

export function DialogHost() {
  return useStore(dialog);
}

/** @param {{ title: string, description?: Markup, onClose?: () => void, kind?: string, children: Markup }} props */
export function Dialog({ title, description, onClose = closeDialog, kind = '', children }) {
  const element = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useLayoutEffect(() => {
    const opener = document.activeElement;
    const shown = element.current;
    shown?.showModal();
    return () => {
      shown?.close();
      if (opener instanceof HTMLElement) opener.focus();
    };
  }, []);

  // The close button stands last, so that the first field receives the focus.
  return html`
    <dialog ref=${element} class="card ${kind}" aria-labelledby="dialog-title" onCancel=${dismiss}>
      <header>
        <div class="grow">
          <h2 id="dialog-title">${title}</h2>
          ${description && html`<p class="lead">${description}</p>`}
        </div>
      </header>
      ${children}
      <button type="button" class="ghost square close" aria-label=${t('Close')} onClick=${onClose}>
        <${Icon} name="close" />
      </button>
    </dialog>`;

  /** @param {Event} event */
  function dismiss(event) {
    // A file input reports its own cancellation with the same event.
    if (event.target === element.current) onClose();
  }
}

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
