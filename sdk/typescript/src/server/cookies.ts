import { Cipher } from './cipher.js';
import type { Settings } from './settings.js';

/** Name of the cookie with the result of the last check. */
export const RIGHTS = 'rights';

/** Cookies that count in one request. Each costs a decryption, even a forged one. Browsers send the newest last. */
const MAX_COOKIES = 16;

/** The encrypted cookies of one request, and their changes for the response. */
export class Cookies {
  /** Headers for the response. */
  readonly headers = new Headers();
  /** The encrypted values that the browser has after the response. */
  readonly #values = new Map<string, string>();
  /** `Set-Cookie` of each name. A cookie that changes twice is sent once. */
  readonly #changes = new Map<string, string>();
  readonly #cipher: Cipher;
  readonly #rightsCipher: Cipher;
  readonly #prefix: string;
  readonly #attributes: string;

  constructor({ origin, secrets, basePath, cookieName, client, apiKey }: Settings, header: string | null) {
    const isSecure = origin.startsWith('https:');
    // A browser accepts a cookie with `__Host-` only from this host, so another subdomain cannot plant its session.
    this.#prefix = `${isSecure ? '__Host-' : ''}${cookieName}.`;
    this.#attributes = `Path=/; HttpOnly; SameSite=Lax${isSecure ? '; Secure' : ''}`;
    const context = `janua cookie 2 ${origin}${basePath} ${cookieName}`;
    this.#cipher = new Cipher(secrets, context);
    // Invariant: the cached rights can be decrypted only with the same API key, so a new key forces a new check. It may
    // belong to another tenant, where the old sessions must not count.
    this.#rightsCipher = new Cipher(secrets, `${context} ${client.tenantId} ${apiKey}`);
    for (const pair of header?.split(';') ?? []) {
      // Only spaces are removed: other white space before `__Host-` evades the browser's rule for that prefix.
      const [, name, value] = pair.match(/^ *([\w.-]+)=([\w.-]+) *$/) ?? [];
      if (name?.startsWith(this.#prefix)) this.#values.set(name.slice(this.#prefix.length), value!);
    }
    for (const name of this.names('').slice(0, -MAX_COOKIES)) this.#values.delete(name);
  }

  /** Returns the names that start with one of the texts. */
  names(...starts: string[]): string[] {
    return [...this.#values.keys()].filter((name) => starts.some((start) => name.startsWith(start)));
  }

  /** Returns the bytes that a cookie takes in the header `Cookie`. */
  sizeOf(name: string, text = this.#values.get(name) ?? ''): number {
    return `${this.#prefix}${name}=${text}; `.length;
  }

  async get<T>(name: string): Promise<T | undefined> {
    const text = this.#values.get(name);
    return text ? ((await this.#cipherOf(name).decrypt(name, text)) as T | undefined) : undefined;
  }

  /** Sets a cookie for `maxAge` seconds. If it would exceed `maxSize`, it deletes the cookie instead. */
  async set(name: string, value: object, maxAge: number, maxSize = Infinity): Promise<void> {
    const text = await this.#cipherOf(name).encrypt(name, value);
    if (this.sizeOf(name, text) > maxSize) return this.delete(name);
    this.#values.set(name, text);
    this.#write(name, text, maxAge);
  }

  delete(name: string): void {
    if (this.#values.delete(name)) this.#write(name, '', 0);
  }

  #cipherOf(name: string): Cipher {
    return name === RIGHTS ? this.#rightsCipher : this.#cipher;
  }

  #write(name: string, text: string, maxAge: number): void {
    this.#changes.set(name, `${this.#prefix}${name}=${text}; Max-Age=${maxAge}; ${this.#attributes}`);
    this.headers.delete('Set-Cookie');
    for (const line of this.#changes.values()) this.headers.append('Set-Cookie', line);
    this.forbidCaching();
  }

  /** Keeps the response out of caches, which would give the page or the cookie of one visitor to others. */
  forbidCaching(): void {
    this.headers.set('Cache-Control', 'private, no-store');
    this.headers.set('Vary', 'Cookie');
  }
}
