import { decodeBase64, encodeBase64 } from '../base64.js';

const SALT_BYTES = 16;

/** Bytes from which a value is compressed. */
const MIN_COMPRESSED_SIZE = 512;

const encoder = new TextEncoder();

/**
 * Authenticated encryption of the values of cookies: AES-256-GCM, with a key from HKDF-SHA-256.
 *
 * Decision: each value has its own key, from a random salt. The nonce can then be constant, and a secret encrypts any
 * number of values. The derivation includes the context and the name, so a value is valid only in its own cookie.
 */
export class Cipher {
  readonly #secrets: string[];
  readonly #context: string;

  constructor(secrets: string[], context: string) {
    this.#secrets = secrets;
    this.#context = context;
  }

  async encrypt(name: string, value: object): Promise<string> {
    const salt = crypto.getRandomValues(new Uint8Array(SALT_BYTES));
    const text = await this.#run('encrypt', this.#secrets[0]!, salt, name, await serialize(value));
    return encodeBase64(new Uint8Array([...salt, ...new Uint8Array(text)]));
  }

  /** Returns `undefined` if the text is damaged, forged, or from a secret that is no longer in use. */
  async decrypt(name: string, text: string): Promise<unknown> {
    for (const secret of this.#secrets) {
      try {
        const bytes = decodeBase64(text);
        const value = await this.#run('decrypt', secret, bytes.slice(0, SALT_BYTES), name, bytes.slice(SALT_BYTES));
        return await deserialize(new Uint8Array(value));
      } catch {
        // The next secret may match.
      }
    }
    return undefined;
  }

  async #run(operation: 'encrypt' | 'decrypt', secret: string, salt: BufferSource, name: string, data: BufferSource) {
    const material = await crypto.subtle.importKey('raw', encoder.encode(secret), 'HKDF', false, ['deriveKey']);
    const derivation = { name: 'HKDF', hash: 'SHA-256', salt, info: encoder.encode(`${this.#context} ${name}`) };
    const key = await crypto.subtle.deriveKey(derivation, material, { name: 'AES-GCM', length: 256 }, false, [
      operation,
    ]);
    return crypto.subtle[operation]({ name: 'AES-GCM', iv: new Uint8Array(12) }, key, data);
  }
}

/**
 * Returns JSON, which is deflated if it is long.
 *
 * Invariant: the cookie with the refresh token contains no text that somebody else chooses. Otherwise an attacker could
 * guess the token piece by piece from the compressed length (CRIME).
 */
async function serialize(value: object): Promise<BufferSource> {
  const json = encoder.encode(JSON.stringify(value));
  if (json.length < MIN_COMPRESSED_SIZE) return json;
  try {
    return await pipe(json, new CompressionStream('deflate')).arrayBuffer();
  } catch {
    // The Edge runtime of Next.js has no compression.
    return json;
  }
}

function deserialize(bytes: Uint8Array<ArrayBuffer>): unknown {
  const isJson = bytes[0] === '{'.charCodeAt(0);
  return isJson ? JSON.parse(new TextDecoder().decode(bytes)) : pipe(bytes, new DecompressionStream('deflate')).json();
}

function pipe(bytes: BufferSource, transform: GenericTransformStream): Response {
  return new Response(new Response(bytes).body!.pipeThrough(transform));
}
