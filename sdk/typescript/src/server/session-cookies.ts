/**
 * The cookies of a session.
 *
 * Invariant: a late response undoes nothing. Only login, switch and logout write the cookie `session`. Credentials have
 * a new cookie after each refresh, and rights count only for the choice and the credentials that they name.
 */
import { decodeBase64, encodeBase64 } from '../base64.js';
import { type Cookies, RIGHTS } from './cookies.js';
import type { Check, Tokens } from './sessions.js';

const SESSION = 'session';
const REFRESH = 'refresh-';
const LOGOUT = 'logout';

/** Longest lifetime of a cookie in browsers. Janua decides when the session ends. */
const LIFETIME = 400 * 86_400;

/** Bytes of a session's cookies together, with their names. */
const MAX_SIZE = 3000;

/** Bytes of a response's headers up to which it sets the rights. nginx accepts 4,096, and the server adds some. */
const MAX_HEADER_SIZE = 3600;

/** Content of the cookie `session`: the result of the last login or switch. */
export interface Choice {
  sessionId: string;
  organizationId?: string;
  chosenAt: number;
}

/** Content of the cookies `refresh-…` and `logout`. */
export interface Credentials extends Tokens {
  sessionId: string;
  /** Number of refreshes since the login. */
  generation: number;
  /** The first organization of a session without a chosen one. It counts as chosen. */
  firstOrganizationId?: string;
}

/** Content of the cookie `rights`, which is only a cache. */
export interface Rights extends Check {
  /** Identifies the choice and the credentials for which the check counts. */
  subject: string;
  /** Time of the last check or refresh that an outage has prevented. */
  failedAt?: number;
  /** Time of the last check that was not due. */
  recheckedAt?: number;
}

export interface SessionState {
  choice: Choice;
  credentials: Credentials;
}

/** Returns the chosen session with its newest credentials. It deletes all other credentials. */
export async function readSession(cookies: Cookies): Promise<SessionState | undefined> {
  const choice = await cookies.get<Choice>(SESSION);
  if (!choice || choice.sessionId === (await readLogout(cookies))?.sessionId) return undefined;
  let credentials: Credentials | undefined;
  for (const name of cookies.names(REFRESH)) {
    const one = await cookies.get<Credentials>(name);
    if (one?.sessionId === choice.sessionId && one.generation >= (credentials?.generation ?? 0)) credentials = one;
  }
  if (!credentials) return undefined;
  deleteCredentials(cookies, nameOf(credentials));
  return { choice, credentials };
}

export function writeChoice(cookies: Cookies, choice: Choice): Promise<void> {
  return cookies.set(SESSION, choice, LIFETIME);
}

export async function writeCredentials(cookies: Cookies, credentials: Credentials): Promise<void> {
  await cookies.set(nameOf(credentials), credentials, LIFETIME);
  deleteCredentials(cookies, nameOf(credentials));
}

export async function readRights(cookies: Cookies): Promise<Rights | undefined> {
  const stored = await cookies.get<Rights & { tokenParts: string[] }>(RIGHTS);
  if (!stored) return undefined;
  const { tokenParts, ...rights } = stored;
  const encode = (part: string, index: number) => (index < 2 ? encodeBase64(new TextEncoder().encode(part)) : part);
  return { ...rights, accessToken: tokenParts.map(encode).join('.') };
}

/** Writes the rights if they fit. The header and the claims of the token are decoded, because text compresses better. */
export function writeRights(cookies: Cookies, { accessToken, ...rights }: Rights): Promise<void> {
  const decode = (part: string, index: number) => (index < 2 ? new TextDecoder().decode(decodeBase64(part)) : part);
  const room = [SESSION, ...cookies.names(REFRESH)].reduce((rest, name) => rest - cookies.sizeOf(name), MAX_SIZE);
  return cookies.set(RIGHTS, { ...rights, tokenParts: accessToken.split('.').map(decode) }, LIFETIME, room);
}

export function deleteRights(cookies: Cookies): void {
  cookies.delete(RIGHTS);
}

export function deleteCredentials(cookies: Cookies, keptName?: string): void {
  for (const name of cookies.names(REFRESH)) if (name !== keptName) cookies.delete(name);
}

export function deleteSession(cookies: Cookies): void {
  cookies.delete(SESSION);
  deleteCredentials(cookies);
  deleteRights(cookies);
}

/** Returns the credentials of a logout that has failed. They serve only to repeat it. */
export function readLogout(cookies: Cookies): Promise<Credentials | undefined> {
  return cookies.get(LOGOUT);
}

export function writeLogout(cookies: Cookies, credentials: Credentials): Promise<void> {
  return cookies.set(LOGOUT, credentials, LIFETIME);
}

export function deleteLogout(cookies: Cookies): void {
  cookies.delete(LOGOUT);
}

/** Returns the `Set-Cookie` lines for a response. They omit the rights if its other headers leave no room for them. */
export function fitCookies(lines: string[], otherHeaders: Iterable<[string, unknown]>): string[] {
  const headers = [...otherHeaders, ...lines.map((line) => ['Set-Cookie', line])];
  const size = headers.reduce((sum, [name, value]) => sum + `${name}: ${value}\r\n`.length, 0);
  return size <= MAX_HEADER_SIZE ? lines : lines.filter((line) => !new RegExp(`\\.${RIGHTS}=[^;]`).test(line));
}

function nameOf({ sessionId, generation }: Credentials): string {
  return `${REFRESH}${sessionId.slice(-8)}-${generation}`;
}
