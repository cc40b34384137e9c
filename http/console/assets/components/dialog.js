/** The modal dialog. It belongs to no page, so a secret in it survives a reload of the list behind it. */

import { useLayoutEffect, useRef } from 'preact/hooks';

import { useStore } from '../lib/hooks.js';
import { html } from '../lib/html.js';
import { t } from '../lib/i18n.js';
import { Store } from '../lib/store.js';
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
