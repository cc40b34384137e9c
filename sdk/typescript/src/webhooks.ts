import { decodeBase64 } from './base64.js';
import { JanuaError } from './errors.js';
import type { JanuaEvent } from './events.js';

type HeaderValue = string | readonly string[] | number | null | undefined;

/** Headers of a request: `Headers`, a `Map`, pairs, an object, or `rawHeaders` of Node.js. Names may have any case. */
export type HeadersLike = Iterable<readonly [string, HeaderValue]> | readonly string[] | Record<string, HeaderValue>;

/** Body of a request, exactly as received. A `Buffer` is an `ArrayBufferView`. */
export type BodyLike = string | ArrayBuffer | ArrayBufferView | Blob | ReadableStream<Uint8Array>;

/**
 * Verifies a received webhook and returns its event.
 *
 * @param secret Secret of the webhook, `whsec_…`.
 * @param tolerance Maximum age of the webhook in seconds.
 * @throws JanuaError with the code `webhook_verification_failed`.
 */
export async function verifyWebhook(
  payload: BodyLike,
  headers: HeadersLike,
  secret: string,
  tolerance = 300,
): Promise<JanuaEvent> {
  if (!secret?.replace(/^whsec_/, '')) throw new TypeError('The secret of the webhook is empty');
  const body = await bytesOf(payload);
  const pairs = pairsOf(headers);
  const header = (name: string) => {
    const values = pairs.filter(([given]) => given.toLowerCase() === name).flatMap(([, value]) => value ?? []);
    if (values.length === 0) throw rejected(`The header ${name} is missing`);
    return values.join(' ');
  };
  const timestamp = header('webhook-timestamp');
  const content = await new Blob([`${header('webhook-id')}.${timestamp}.`, body]).arrayBuffer();
  const key = await crypto.subtle.importKey('raw', keyOf(secret), { name: 'HMAC', hash: 'SHA-256' }, false, ['verify']);

  // After a rotation of the secret, there is one signature for each valid secret. The limit bounds the work.
  const signatures = (header('webhook-signature').match(/\bv1,[^\s,]+/g) ?? []).slice(0, 8);
  const checks = signatures.map(async (text) => {
    const signature = decode(text.slice(3));
    return signature !== undefined && crypto.subtle.verify('HMAC', key, signature, content);
  });
  if (!(await Promise.all(checks)).includes(true)) throw rejected('The signature does not match');
  if (!(Math.abs(Date.now() / 1000 - Number(timestamp)) <= tolerance)) throw rejected('The webhook is too old');
  return JSON.parse(new TextDecoder().decode(body));
}

function rejected(message: string): JanuaError {
  return new JanuaError(message, { code: 'webhook_verification_failed', status: 400 });
}

function bytesOf(payload: BodyLike): Promise<ArrayBuffer> {
  // Test runners and frames have their own classes, which `instanceof` does not recognize.
  if (payload == null || /\[object (Object|Array)]/.test(Object.prototype.toString.call(payload))) {
    throw rejected('Pass the body exactly as received, as express.raw() does');
  }
  return new Response(payload as BodyInit).arrayBuffer();
}

function pairsOf(headers: HeadersLike): (readonly [string, HeaderValue])[] {
  if (!(Symbol.iterator in headers)) return Object.entries(headers);
  const items = [...headers];
  return items.flatMap((item, index) => {
    if (typeof item !== 'string') return [item];
    return index % 2 ? [] : [[item, items[index + 1] as string] as const];
  });
}

/** The key is the base64 part of a secret `whsec_…`. Of a secret in another form, it is the whole text. */
function keyOf(secret: string): Uint8Array<ArrayBuffer> {
  const encoded = secret.replace(/^whsec_/, '');
  const key = encoded === secret ? undefined : decode(encoded);
  return key ?? new TextEncoder().encode(secret);
}

/** Returns `undefined` if the text is not base64. */
function decode(text: string): Uint8Array<ArrayBuffer> | undefined {
  try {
    return btoa(atob(text)) === text ? decodeBase64(text) : undefined;
  } catch {
    return undefined;
  }
}
