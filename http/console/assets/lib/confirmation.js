/** The confirmation of an old login: the state of its dialog, and the signature of a passkey. */

import { decodeBase64Url, encodeBase64Url } from './format.js';
import { Store } from './store.js';

/** @typedef {{ outcome: Promise<boolean>, settle: (isConfirmed: boolean) => void }} OpenConfirmation */

/** Has a value while the dialog is open. */
export const confirmation = new Store(/** @type {OpenConfirmation | undefined} */ (undefined));

/** Opens the dialog, unless it is open. Returns true after a confirmation, and false if the dialog was closed. */
export function askForConfirmation() {
  if (confirmation.value) return confirmation.value.outcome;
  /** @type {OpenConfirmation['settle']} */
  let settle = () => {};
  /** @type {Promise<boolean>} */
  const outcome = new Promise((resolve) => (settle = resolve));
  confirmation.set({ outcome, settle });
  return outcome;
}

/** @param {boolean} isConfirmed */
export function endConfirmation(isConfirmed) {
  confirmation.value?.settle(isConfirmed);
  confirmation.set(undefined);
}

/**
 * Lets a passkey sign a challenge.
 * @param {Api.RequestOptions} options
 * @returns {Promise<Api.SignedCredential>}
 * @throws {DOMException} if the administrator cancels
 */
export async function signChallenge(options) {
  const allowCredentials = options.allowCredentials.map(({ id, type }) => ({ id: decodeBase64Url(id), type }));
  const publicKey = { ...options, challenge: decodeBase64Url(options.challenge), allowCredentials };
  const { id, type, response } = /** @type {PublicKeyCredential} */ (await navigator.credentials.get({ publicKey }));
  const { clientDataJSON, authenticatorData, signature } = /** @type {AuthenticatorAssertionResponse} */ (response);
  const signed = {
    clientDataJSON: encodeBase64Url(clientDataJSON),
    authenticatorData: encodeBase64Url(authenticatorData),
    signature: encodeBase64Url(signature),
  };
  return { id, rawId: id, type, response: signed };
}
