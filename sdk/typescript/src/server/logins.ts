/** The cookies of logins that have not returned yet. */
import { isPending, LOGIN_LIFETIME, type PendingLogin, unknownLogin } from '../login.js';
import type { Cookies } from './cookies.js';

/**
 * Decision: pending logins use three fixed cookie names. Parallel requests do not see each other's cookies, so with a
 * new name for each login, the cookies could grow beyond the server's limit for headers.
 */
const NAMES = ['login-0', 'login-1', 'login-2'];

/** Stores a login in a free cookie, or in place of the oldest login. */
export async function storeLogin(cookies: Cookies, login: PendingLogin): Promise<void> {
  // Parallel logins, as of restored tabs, choose among the free cookies at random.
  const rankOf = async (name: string) => (await cookies.get<PendingLogin>(name))?.startedAt ?? Math.random();
  const ranks = await Promise.all(NAMES.map(rankOf));
  await cookies.set(NAMES[ranks.indexOf(Math.min(...ranks))]!, login, LOGIN_LIFETIME);
}

/** Removes and returns the login with a `state`. It throws `invalid_state` if the browser has none. */
export async function takeLogin(cookies: Cookies, state: string): Promise<PendingLogin> {
  for (const name of NAMES) {
    const login = await cookies.get(name);
    if (!isPending(login) || login.state !== state) continue;
    cookies.delete(name);
    return login;
  }
  throw unknownLogin();
}
