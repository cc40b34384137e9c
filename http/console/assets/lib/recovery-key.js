/** The recovery key of backups, as `janua backup` creates it. The key itself never leaves the browser. */

import { decodeBase64Url, encodeBase64Url } from './format.js';

const AUTHENTICATION = 'janua backup authentication v1';

/**
 * Creates a key. Returns its text, and the two derived values that the cluster stores.
 * @throws {Error} without HTTPS, or in a browser without X25519
 */
export async function createRecoveryKey() {
  const { subtle } = crypto;
  const pair = /** @type {CryptoKeyPair} */ (await subtle.generateKey('X25519', true, ['deriveBits']));
  const { d: secret = '', x: publicKey = '' } = await subtle.exportKey('jwk', pair.privateKey);
  const algorithm = { name: 'HMAC', hash: 'SHA-256' };
  const signer = await subtle.importKey('raw', decodeBase64Url(secret), algorithm, false, ['sign']);
  const authenticationKey = encodeBase64Url(
    await subtle.sign('HMAC', signer, new TextEncoder().encode(AUTHENTICATION)),
  );
  return { text: `jrk_${secret}`, publicKey, authenticationKey };
}
