/** A proof-of-work challenge of ALTCHA version 2, with PBKDF2 and SHA-256. */
export interface Challenge {
  parameters: { cost: number; nonce: string; salt: string; keyPrefix: string };
}

/** Iterations after which the search ends. Janua demands far fewer. */
const MAX_WORK = 10_000_000;

const fromHex = (text: string) => Uint8Array.from(text.match(/../g) ?? [], (pair) => parseInt(pair, 16));

/** Returns the value of the header `X-Janua-Proof`; `undefined` if the challenge has no solution. */
export async function solve(challenge: Challenge, signal?: AbortSignal): Promise<string | undefined> {
  const { cost, nonce, salt, keyPrefix } = challenge.parameters;
  const algorithm = { name: 'PBKDF2', hash: 'SHA-256', salt: fromHex(salt), iterations: cost };
  // Only pages with HTTPS have `crypto.subtle`.
  for (let counter = 0; crypto.subtle && (counter + 1) * cost <= MAX_WORK; counter++) {
    signal?.throwIfAborted();
    const password = fromHex(nonce + counter.toString(16).padStart(8, '0'));
    const key = await crypto.subtle.importKey('raw', password, 'PBKDF2', false, ['deriveBits']);
    const bytes = new Uint8Array(await crypto.subtle.deriveBits(algorithm, key, 256));
    const derivedKey = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
    if (derivedKey.startsWith(keyPrefix)) return btoa(JSON.stringify({ challenge, solution: { counter, derivedKey } }));
  }
  return undefined;
}
