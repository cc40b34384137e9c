import { Cipher } from './cipher.js';
import type { Settings } from './settings.js';

/** Length of a part of a value. With name and attributes, a cookie stays below the 4,096 bytes that browsers store. */
const PART_LENGTH = 3800;

/**
 * The encrypted cookies of one request, and their changes for the response.
 *
 * A value has the cookies `NAME.0`, `NAME.1` and so on. The first one starts with the number of parts, so a part that
 * remains from a longer value does no harm.
 */
export class Cookies {
  /** Headers for the response. */
  readonly headers = new Headers();
  readonly #received = new Map<string, string>();
  /** `Set-Cookie` of each part. A part that changes twice is sent once. */
  readonly #changes = new Map<string, string>();
  readonly #cipher: Cipher;
  readonly #prefix: string;
  readonly #attributes: string;

  constructor({ origin, secrets, basePath, cookieName, client }: Settings, header: string | null) {
    const isSecure = origin.startsWith('https:');
    // A browser accepts a cookie with `__Host-` only from this host, so another subdomain cannot plant its session.
    this.#prefix = `${isSecure ? '__Host-' : ''}${cookieName}.`;
    this.#attributes = `Path=/; HttpOnly; SameSite=Lax${isSecure ? '; Secure' : ''}`;
    this.#cipher = new Cipher(secrets, `janua cookie 1 ${origin}${basePath} ${client.tenantId} ${cookieName}`);
    for (const pair of header?.split(';') ?? []) {
      // Only spaces are removed: other white space before `__Host-` evades the browser's rule for that prefix.
      const [, name, value] = pair.match(/^ *([\w.-]+)=([\w.-]*) *$/) ?? [];
      if (name?.startsWith(this.#prefix)) this.#received.set(name.slice(this.#prefix.length), value!);
    }
  }

  /** Returns the names of the received values, oldest first. */
  names(): string[] {
    return [...this.#received.keys()].filter((part) => part.endsWith('.0')).map((part) => part.slice(0, -2));
  }

  async get(name: string): Promise<unknown> {
    const [, count, first] = this.#received.get(`${name}.0`)?.match(/^(\d)\.(.+)/) ?? [];
    if (!first) return undefined;
    const rest = Array.from({ length: Number(count) - 1 }, (_, index) => this.#received.get(`${name}.${index + 1}`));
    return this.#cipher.decrypt(name, first + rest.join(''));
  }

  async set(name: string, value: unknown, maxAge: number): Promise<void> {
    const parts = (await this.#cipher.encrypt(name, value)).match(new RegExp(`.{1,${PART_LENGTH}}`, 'g'))!;
    parts[0] = `${parts.length}.${parts[0]}`;
    parts.forEach((part, index) => this.#write(`${name}.${index}`, part, maxAge));
    this.delete(name, parts.length);
  }

  /** Deletes the received parts of a value, from an index on. */
  delete(name: string, start = 0): void {
    for (let index = start; index < 10; index++) {
      if (this.#received.has(`${name}.${index}`)) this.#write(`${name}.${index}`, '', 0);
    }
  }

  #write(part: string, value: string, maxAge: number): void {
    this.#changes.set(part, `${this.#prefix}${part}=${value}; Max-Age=${maxAge}; ${this.#attributes}`);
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
