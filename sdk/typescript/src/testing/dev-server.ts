/// <reference types="node" />
import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Body } from '../api.js';
import { JanuaClient } from '../client.js';
import { JanuaError } from '../errors.js';
import type { OutboxMail } from '../generated/types.gen.js';
import { Browser, type BrowserCookie, type Send, submitSignIn, summarize } from './browser.js';

/** The application under test. */
export interface ApplicationOptions {
  /** Its origin. By default, `startDevServer` selects a free port, and `connectDevServer` reads `JANUA_APP_URL`. */
  appUrl?: string;
  /** The `basePath` of its middleware; `/auth` by default. */
  basePath?: string;
  /** Its handler, if it runs in this process without a port. */
  fetch?: Send;
}

/** Options of `connectDevServer`. */
export interface ConnectOptions extends ApplicationOptions {
  /** URL of the development server; `JANUA_URL` or `http://localhost:3000` by default. */
  baseUrl?: string;
  /** Operator token of the development server; `JANUA_OPERATOR_TOKEN` or that in `dataDir` by default. */
  operatorToken?: string;
  /** Data directory of the development server; `data-dev` by default. */
  dataDir?: string;
  /** Tenant of the application; by default `JANUA_TENANT_ID`, that of `JANUA_APP_KEY`, or `default`. */
  tenantId?: string;
}

/** A membership, and fields of `users.create`. Without `role` and `organizationId`, the user has no organization. */
export interface UserOptions extends Body<'POST /users'> {
  /** A system role or the key of a tenant role; `member` by default. */
  role?: string;
  /** The organization that the user joins; a new one by default. */
  organizationId?: string;
}

/** A user of one test. */
export interface TestUser {
  id: string;
  email: string;
  password: string;
  organizationId?: string;
}

/** A user with a session in the application. */
export interface SignedInUser extends TestUser {
  /** The application's cookies, for Playwright's `context.addCookies`. */
  readonly cookies: BrowserCookie[];
  /** The same cookies as a header, for any HTTP client. */
  readonly headers: { Cookie: string };
  /** Requests a path of the application as this user. It stores changed cookies, and follows no redirect. */
  fetch(path: string | URL, init?: RequestInit): Promise<Response>;
}

/** Options of `newestMail`. */
export interface MailOptions {
  /** Skips emails that lack this text in both subject and body. */
  containing?: string;
  /** Milliseconds to wait for the email; 10,000 by default. */
  timeout?: number;
}

export type DevServerSettings = ApplicationOptions &
  Record<'baseUrl' | 'appUrl' | 'operatorToken' | 'tenantId', string>;

/** A running development server, and the application that uses it. */
export class DevServer {
  /** URL of Janua. */
  readonly url: string;
  /** Origin of the application. */
  readonly appUrl: string;
  /** A client with all rights in the application's tenant. */
  readonly client: JanuaClient;
  readonly #settings: DevServerSettings;

  /** @internal */
  constructor(settings: DevServerSettings) {
    const { baseUrl, appUrl, tenantId, operatorToken } = settings;
    this.url = baseUrl;
    this.appUrl = new URL(appUrl).origin;
    this.client = new JanuaClient({ baseUrl, tenantId }).withToken(operatorToken);
    this.#settings = settings;
  }

  /**
   * Creates a user with a password and a unique, verified email address.
   * @throws {JanuaError} The role or organization is unknown, or a field is invalid.
   */
  async createUser({ role, organizationId, ...fields }: UserOptions = {}): Promise<TestUser> {
    const { users, organizations } = this.client;
    const email = fields.email ?? `user-${randomUUID()}@example.com`;
    const password = fields.password ?? randomUUID();
    const { id } = await users.create({ emailVerified: true, ...fields, email, password }).catch(nameFields);
    if (role !== undefined || organizationId !== undefined) {
      organizationId ??= (await organizations.create({ name: 'Test company', slug: randomUUID() })).id;
      await organizations.members.add(organizationId, { userId: id, role: role ?? 'member' }).catch(nameFields);
    }
    return { id, email, password, organizationId };
  }

  /**
   * Creates a user like `createUser`, and signs the user in through the routes of the running application.
   * @throws {Error} The application uses another server, or the login needs more than a password.
   */
  async signIn(options: UserOptions = {}): Promise<SignedInUser> {
    return this.signInAs(await this.createUser(options));
  }

  /**
   * Starts a new session for an existing user, in `user.organizationId`.
   * @throws {Error} The application uses another server, or the login needs more than a password.
   */
  async signInAs(user: TestUser): Promise<SignedInUser> {
    const browser = new Browser(this.appUrl, this.#settings.fetch);
    const path = `${this.#settings.basePath ?? '/auth'}/login`;
    const login = await browser.open(user.organizationId ? `${path}?organization=${user.organizationId}` : path);
    if (login.next?.origin !== new URL(this.url).origin) {
      const found = login.next ? `leads to ${login.next.origin}` : `returns ${login.status}`;
      throw new Error(`${this.appUrl}${path} must lead to the development server at ${this.url}, but ${found}`);
    }
    const callback = await browser.open(await submitSignIn(login.next, user.email, user.password));
    // A callback that fails may start another login.
    if (!callback.next || callback.next.pathname === path) {
      throw new Error(`The application refused the login with ${callback.status}: ${summarize(callback.text)}`);
    }
    return {
      ...user,
      get cookies() {
        return browser.cookies;
      },
      get headers() {
        return { Cookie: browser.cookieHeader };
      },
      fetch: (path, init) => browser.fetch(path, init),
    };
  }

  /**
   * Returns the newest email to a recipient, and waits if there is none yet.
   * @throws {Error} No such email arrives within `timeout`.
   */
  async newestMail(to: string, { containing = '', timeout = 10_000 }: MailOptions = {}): Promise<OutboxMail> {
    const deadline = performance.now() + timeout;
    do {
      for await (const mail of this.client.admin.outbox({ tenantId: this.#settings.tenantId })) {
        const hasText = mail.subject.includes(containing) || mail.text.includes(containing);
        if (mail.to.toLowerCase() === to.toLowerCase() && hasText) return mail;
      }
      await sleep(50);
    } while (performance.now() < deadline);
    throw new Error(`The outbox has no such email to ${to}`);
  }
}

/**
 * Uses a development server that already runs. The application must have its URL and key.
 * @throws {Error} The server is not a development server, or its operator token is missing.
 */
export async function connectDevServer(options: ConnectOptions = {}): Promise<DevServer> {
  const { JANUA_URL, JANUA_APP_URL, JANUA_APP_KEY, JANUA_TENANT_ID, JANUA_OPERATOR_TOKEN } = process.env;
  const baseUrl = (options.baseUrl || JANUA_URL || 'http://localhost:3000').replace(/\/$/, '');
  // Only a development server has this path. The check keeps test users out of production, and sends no credential.
  const probe = await fetch(`${baseUrl}/console/dev-server`, { redirect: 'manual' }).catch((cause) => {
    throw new Error(`${baseUrl} does not answer. Start a development server with: janua serve --dev`, { cause });
  });
  await probe.body?.cancel();
  if (probe.status !== 303) {
    throw new Error(`${baseUrl} is not a development server. Start one with: janua serve --dev`);
  }
  const { auth } = new JanuaClient({ baseUrl, apiKey: JANUA_APP_KEY });
  return new DevServer({
    ...options,
    baseUrl,
    appUrl: options.appUrl || JANUA_APP_URL || 'http://localhost:4000',
    tenantId: options.tenantId || JANUA_TENANT_ID || (await auth.tenant()).id,
    operatorToken: options.operatorToken || (!options.dataDir && JANUA_OPERATOR_TOKEN) || (await readToken(options)),
  });
}

async function readToken({ dataDir = 'data-dev' }: ConnectOptions): Promise<string> {
  try {
    return JSON.parse(await readFile(join(dataDir, 'dev-server.json'), 'utf8')).operatorToken;
  } catch (cause) {
    throw new Error(`${dataDir} has no development server. Set the option dataDir, or JANUA_OPERATOR_TOKEN`, { cause });
  }
}

/** Adds the rejected fields to the message of an error, because test runners omit its `details`. */
function nameFields(error: unknown): never {
  if (!(error instanceof JanuaError)) throw error;
  const fields = error.details.map(({ field, message }) => `; ${field} ${message}`);
  throw new JanuaError(error.message + fields.join(''), error);
}
