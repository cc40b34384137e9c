/** The dialog in which an administrator confirms an old login. It opens above the page and its dialog. */

import { useId, useState } from 'preact/hooks';

import {
  ApiError,
  confirmation,
  confirmLogin,
  endConfirmation,
  html,
  request,
  send,
  session,
  signChallenge,
  signIn,
  t,
  useStore,
} from '../lib/index.js';
import { Notice } from './display.js';
import { Icon } from './icon.js';
import { Dialog } from './overlays.js';
import { Failure } from './states.js';

/** @typedef {'passkey' | 'password'} Method */

const cancel = () => endConfirmation(false);

addEventListener('hashchange', cancel);

export function ConfirmationHost() {
  return useStore(confirmation) && html`<${ConfirmationDialog} />`;
}

function ConfirmationDialog() {
  const [busy, setBusy] = useState(/** @type {Method | undefined} */ (undefined));
  const [failure, setFailure] = useState(/** @type {Markup} */ (undefined));
  const methods = session.administrator?.methods ?? [];
  const hasPasskey = methods.includes('passkey') && 'PublicKeyCredential' in window;
  const hasPassword = methods.includes('password');

  /**
   * @param {Method} method
   * @param {() => Promise<BodyOf<'POST /admin/me/confirmation'>>} readBody
   */
  async function attempt(method, readBody) {
    if (busy) return;
    setBusy(method);
    setFailure(undefined);
    try {
      await confirmLogin(await readBody());
      endConfirmation(true);
    } catch (error) {
      const text = describeFault(error, method);
      setBusy(undefined);
      setFailure(
        text
          ? html`<div role="alert" class="failure"><${Notice} tone="bad"><p>${text}</p><//></div>`
          : html`<${Failure} error=${error} onRetry=${() => attempt(method, readBody)} />`,
      );
    }
  }

  const withPasskey = () =>
    attempt('passkey', async () => ({
      credential: await signChallenge(await send(request('POST /admin/me/confirmation/challenge', {}))),
    }));

  /** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
  function withPassword(event) {
    event.preventDefault();
    const form = event.currentTarget;
    attempt('password', async () => {
      const { password, code } = Object.fromEntries(new FormData(form));
      return { password: String(password), code: String(code).replaceAll(' ', '') };
    });
  }

  const description = t('You signed in a while ago. Confirm that it is you to continue where you left off.');
  const state = (/** @type {Method} */ method) => (busy === method ? 'busy' : '');
  return html`
    <${Dialog} title=${t('Confirm your identity')} description=${description} kind="narrow" onClose=${cancel}>
      <form class="stack" onSubmit=${withPassword} aria-busy=${Boolean(busy)}>
        ${
          hasPasskey &&
          html`
            <button type="button" class=${state('passkey')} onClick=${withPasskey}>
              <${Icon} name="key" />${t('Confirm with a passkey')}
            </button>`
        }
        ${hasPasskey && hasPassword && html`<p class="or">${t('or')}</p>`}
        ${hasPassword && html`<${PasswordFields} />`}
        ${failure}
        ${hasPassword && html`<button class="${hasPasskey ? 'plain' : ''} ${state('password')}">${t('Confirm with password and code')}</button>`}
        ${!hasPasskey && !hasPassword && html`<button type="button" onClick=${signIn}>${t('Sign in again')}</button>`}
        <button type="button" class="ghost" onClick=${cancel}>${t('Cancel')}</button>
      </form>
    <//>`;
}

/** The hidden email address lets a password manager choose the account. */
function PasswordFields() {
  const id = useId();
  return html`
    <input hidden readonly autocomplete="username" value=${session.administrator?.email} />
    <div>
      <label for="${id}-password">${t('Password')}</label>
      <input id="${id}-password" name="password" type="password" autocomplete="current-password" required />
    </div>
    <div class="code">
      <label for="${id}-code">${t('Code from your authenticator app')}</label>
      <input id="${id}-code" name="code" inputmode="numeric" autocomplete="one-time-code" required />
    </div>`;
}

/**
 * Returns the text for a rejected credential. Its status is 401, although the session continues.
 * @param {unknown} error
 * @param {Method} method
 */
function describeFault(error, method) {
  if (!(error instanceof ApiError)) return t('No passkey was used. Try again.');
  return {
    invalid_credentials: method === 'passkey' ? t('This passkey was not accepted.') : t('Incorrect password.'),
    invalid_mfa_code: t('Incorrect code. Each code works only once.'),
    account_locked: t('Too many failed attempts. Try again later.'),
  }[error.code];
}
