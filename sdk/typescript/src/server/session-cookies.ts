/**
 * The cookies of a session.
 *
 * Invariant: a slow response cannot undo a later login or switch. Each cookie name contains its session, and the newest
 * login counts. Only login, switch and logout write the chosen organization, and cached rights count only for that
 * choice and their credentials. Otherwise a request in another tab could restore the previous user or organization.
 */
import { decodeBase64, encodeBase64 } from '../base64.js';
import { type Cookies, RIGHTS } from './cookies.js';
import type { Check, Tokens } from './sessions.js';

const SESSION = 'session-';
const FIRST = 'first-';
const REFRESH = 'refresh-';
const LOGOUT = 'logout-';

/** Longest lifetime of a cookie in browsers. Janua decides when the session ends. */
const LIFETIME = 400 * 86_400;

/** Bytes of a session's cookies together, with their names. */
const MAX_SIZE = 3000;

/** Bytes of a response's headers up to which it sets the rights. nginx accepts 4,096, and the server adds some. */
const MAX_HEADER_SIZE = 3600;

/** Content of the cookie `session-…`: the result of the last login or switch. */
export interface Choice {
  sessionId: string;
  organizationId?: string;
  signedInAt: number;
  chosenAt: number;
}

/** Content of the cookie `first-…`: the first organization of a session without a chosen one. It counts as chosen. */
export interface FirstOrganization {
  id: string;
  checkedAt: number;
}

/** Content of the cookies `refresh-…` and `logout-…`. */
export interface Credentials extends Tokens {
  sessionId: string;
  /** Number of refreshes since the login. */
  generation: number;
}

/** Content of the cookie `rights`, which is only a cache. */
export interface Rights extends Check {
  /** Identifies the choice and the credentials, or the access token, for which the check counts. */
  subject: string;
  /** Time of the last check or refresh that an outage has prevented. */
  failedAt?: number;
  /** Time of the last check that was not due. */
  recheckedAt?: number;
}

export interface SessionState {
  choice: Choice;
  credentials: Credentials;
  first?: FirstOrganization;
}

/** Returns the session of the newest login. It deletes the cookies that this session does not use. */
export async function readSession(cookies: Cookies): Promise<SessionState | undefined> {
  const choices = await readAll<Choice>(cookies, SESSION);
  for (const choice of choices.sort((one, other) => other.signedInAt - one.signedInAt)) {
    if (cookies.names(nameOf(LOGOUT, choice)).length > 0) continue;
    const [credentials] = await readCredentials(cookies, nameOf(REFRESH, choice));
    if (credentials?.sessionId !== choice.sessionId) continue;
    const firsts = choice.organizationId ? [] : await readAll<FirstOrganization>(cookies, nameOf(FIRST, choice));
    const state = { choice, credentials, first: firsts.sort((one, other) => one.checkedAt - other.checkedAt)[0] };
    deleteUnused(cookies, state);
    return state;
  }
  return undefined;
}

/** Writes the changed parts of a session, and deletes the cookies that it does not use. */
export async function writeSession(cookies: Cookies, state: SessionState, ...parts: (keyof SessionState)[]) {
  for (const part of parts) await cookies.set(namesOf(state)[part]!, state[part]!, LIFETIME);
  deleteUnused(cookies, state);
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
  const others = cookies.names(SESSION, FIRST, REFRESH, LOGOUT);
  const room = others.reduce((rest, name) => rest - cookies.sizeOf(name), MAX_SIZE);
  return cookies.set(RIGHTS, { ...rights, tokenParts: accessToken.split('.').map(decode) }, LIFETIME, room);
}

export function deleteRights(cookies: Cookies): void {
  cookies.delete(RIGHTS);
}

export function deleteSessions(cookies: Cookies): void {
  deleteUnused(cookies);
  deleteRights(cookies);
}

/** Deletes all sessions. Their credentials move to the cookies `logout-…`, which serve only to revoke them. */
export async function startLogouts(cookies: Cookies): Promise<void> {
  for (const credentials of await readCredentials(cookies, REFRESH, LOGOUT)) {
    await cookies.set(nameOf(LOGOUT, credentials), credentials, LIFETIME);
  }
  deleteSessions(cookies);
}

/** Returns the credentials of started logouts. It deletes unreadable ones, which would take the room of the rights. */
export async function readLogouts(cookies: Cookies): Promise<Credentials[]> {
  for (const name of cookies.names(LOGOUT)) if (!(await cookies.get(name))) cookies.delete(name);
  return readCredentials(cookies, LOGOUT);
}

export function deleteLogout(cookies: Cookies, credentials: Credentials): void {
  cookies.delete(nameOf(LOGOUT, credentials));
}

/** Returns the `Set-Cookie` lines for a response. They omit the rights if its other headers leave no room for them. */
export function fitCookies(lines: string[], otherHeaders: Iterable<[string, unknown]>): string[] {
  const headers = [...otherHeaders, ...lines.map((line) => ['Set-Cookie', line])];
  const size = headers.reduce((sum, [name, value]) => sum + `${name}: ${value}\r\n`.length, 0);
  return size <= MAX_HEADER_SIZE ? lines : lines.filter((line) => !new RegExp(`\\.${RIGHTS}=[^;]`).test(line));
}

async function readAll<T>(cookies: Cookies, ...starts: string[]): Promise<T[]> {
  const values = await Promise.all(cookies.names(...starts).map((name) => cookies.get<T>(name)));
  return values.filter((value) => value !== undefined);
}

/** Returns the newest credentials of each session. Janua would take older ones for stolen. */
async function readCredentials(cookies: Cookies, ...starts: string[]): Promise<Credentials[]> {
  const all = (await readAll<Credentials>(cookies, ...starts)).sort((one, other) => one.generation - other.generation);
  return [...new Map(all.map((one) => [one.sessionId, one])).values()];
}

function deleteUnused(cookies: Cookies, state?: SessionState): void {
  const used = state ? Object.values(namesOf(state)) : [];
  for (const name of cookies.names(SESSION, FIRST, REFRESH)) if (!used.includes(name)) cookies.delete(name);
}

/** Any request may write credentials or a first organization, so each value has a name of its own. */
function namesOf({ choice, credentials, first }: SessionState) {
  return {
    choice: nameOf(SESSION, choice),
    credentials: `${nameOf(REFRESH, choice)}-${credentials.generation}`,
    first: first && `${nameOf(FIRST, choice)}-${first.id.slice(-8)}`,
  };
}

function nameOf(start: string, { sessionId }: { sessionId: string }): string {
  return start + sessionId.slice(-8);
}
