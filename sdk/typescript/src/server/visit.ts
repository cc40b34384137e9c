import { claimsOf } from '../claims.js';
import { isSessionEnd, JanuaError } from '../errors.js';
import { MAX_REFRESHES } from '../session.js';
import { isOutage } from './breaker.js';
import type { Cookies } from './cookies.js';
import * as stored from './session-cookies.js';
import type { Rights, SessionState } from './session-cookies.js';
import { type Caller, type Check, hasEnded, type Sessions } from './sessions.js';

/** Milliseconds between two checks that are not due. */
const RECHECK_INTERVAL = 10_000;

/** The session of one request. It decides when a check or a refresh is due, and updates the cookies. */
export class Visit {
  readonly cookies: Cookies;
  readonly caller: Caller;
  /** The rights of the visitor, or `undefined` if nobody is signed in. */
  rights?: Rights;
  readonly #sessions: Sessions;
  #state?: SessionState;

  constructor(sessions: Sessions, cookies: Cookies, ipAddress?: string) {
    this.#sessions = sessions;
    this.cookies = cookies;
    this.caller = { ipAddress, supervisor: sessions.breaker.createSupervisor() };
  }

  /** The chosen organization. It stays chosen after it has removed or rejected the user. */
  get organizationId(): string | undefined {
    return this.#state?.choice.organizationId ?? this.#state?.first?.id;
  }

  /**
   * Reads the session, and refreshes or checks it if that is due.
   * @param checked Rights that the proxy of Next.js has accepted for this request.
   */
  async resume(checked?: Rights): Promise<void> {
    const state = (this.#state = await stored.readSession(this.cookies));
    if (!state) return;
    this.cookies.forbidCaching();
    const known = checked?.subject === subjectOf(state) ? checked : await this.#findRights(state);
    if (known) await this.#keepFirstOrganization(state, known);
    if (known && (known === checked || this.#isFresh(state, known))) {
      this.rights = known;
      return;
    }
    try {
      await this.#store(state, { ...(await this.#renew(state)), recheckedAt: known?.recheckedAt });
    } catch (error) {
      if (hasEnded(error)) return this.#forget(state, error);
      if (!known || !isOutage(error) || !this.#survivesOutage(known)) throw error;
      await this.#store(state, { ...known, failedAt: Date.now() });
    }
  }

  /** Checks the session before that is due. It never refreshes, and keeps the rights if the check fails. */
  async recheck(): Promise<void> {
    const [state, known] = [this.#state, this.rights];
    if (!state || !known || isWithin(known.recheckedAt, RECHECK_INTERVAL)) return;
    try {
      await this.#store(state, { ...(await this.#check(state)), recheckedAt: Date.now() });
    } catch (error) {
      if (!(error instanceof JanuaError)) throw error;
      // Another request may have replaced the refresh token.
      if (hasEnded(error) && error.code !== 'invalid_token') return this.#forget(state, error);
      await this.#store(state, { ...known, recheckedAt: Date.now() });
    }
  }

  /** Starts a session with the code of a login. */
  async start(code: string, codeVerifier: string): Promise<void> {
    const { tokens, accessToken } = await this.#sessions.exchange(code, codeVerifier, this.caller);
    const { sid: sessionId = '', org } = claimsOf({ accessToken });
    const check = await this.#sessions.check(tokens, org, this.caller);
    const now = Date.now();
    const choice = { sessionId, organizationId: org ?? check.organization?.id, signedInAt: now, chosenAt: now };
    this.#state = { choice, credentials: { ...tokens, sessionId, generation: 0 } };
    await stored.writeSession(this.cookies, this.#state, 'choice', 'credentials');
    await this.#store(this.#state, check);
  }

  /** Chooses the organization in which the session acts. */
  async switch(organizationId: string): Promise<void> {
    const received = await stored.readSession(this.cookies);
    await this.resume();
    const state = this.#state;
    if (!state || !this.rights) {
      throw new JanuaError('Sign in to continue.', { code: 'authentication_required', status: 401 });
    }
    await this.#sessions.switch(this.rights.accessToken, organizationId, this.caller);
    const check = await this.#sessions.check(state.credentials, organizationId, this.caller);
    state.choice = { ...state.choice, organizationId, chosenAt: Date.now() };
    state.first = undefined;
    await stored.writeSession(this.cookies, state, 'choice');
    await this.#store(state, check);
    // A response with all three cookies could arrive after a logout, and sign the visitor in again.
    if (state.credentials.generation !== received?.credentials.generation) stored.deleteRights(this.cookies);
  }

  /** Signs the visitor out, and revokes all sessions in the cookies. After a failure, their credentials stay. */
  async logout(): Promise<void> {
    await stored.startLogouts(this.cookies);
    await this.completeLogout();
  }

  /** Revokes the sessions whose logout has started. */
  async completeLogout(): Promise<void> {
    for (const credentials of await stored.readLogouts(this.cookies)) {
      await this.#sessions.end(credentials, this.caller).finally(() => this.#sessions.recordEnd(credentials.sessionId));
      stored.deleteLogout(this.cookies, credentials);
    }
  }

  /** Returns the newest rights in the process or the cookie that agree with the session. */
  async #findRights(state: SessionState): Promise<Rights | undefined> {
    const endedAt = this.#sessions.endedAt(state.choice.sessionId);
    const agrees = (rights?: Rights): rights is Rights => {
      const id = rights?.organization?.id;
      const isCurrent = rights?.subject === subjectOf(state) && rights.checkedAt > endedAt;
      return isCurrent && (!id || id === (this.organizationId ?? id));
    };
    const candidates = [this.#sessions.cache.get(state.choice.sessionId), await stored.readRights(this.cookies)];
    return candidates.filter(agrees).sort((one, other) => other.checkedAt - one.checkedAt)[0];
  }

  #isFresh({ credentials }: SessionState, { ipAddress, checkedAt, failedAt, expiresAt }: Rights): boolean {
    if (ipAddress !== this.caller.ipAddress || Date.now() >= expiresAt) return false;
    const interval = this.#sessions.checkInterval;
    return isWithin(failedAt, interval) || (isWithin(checkedAt, interval) && Date.now() < credentials.refreshAt);
  }

  /**
   * Decision: during an outage, rights last as long as their token. At another IP address, an organization's rule may
   * deny them, so they last only for `checkInterval` after their check.
   */
  #survivesOutage({ ipAddress, checkedAt, expiresAt }: Rights): boolean {
    const isRecent = isWithin(checkedAt, this.#sessions.checkInterval);
    return Date.now() < expiresAt && (ipAddress === this.caller.ipAddress || isRecent);
  }

  /** Checks the session. It refreshes first if that is due, or if Janua rejects the check. */
  async #renew(state: SessionState): Promise<Check> {
    for (let refreshes = Date.now() < state.credentials.refreshAt ? 0 : 1; ; refreshes++) {
      if (refreshes > 0) {
        const tokens = await this.#sessions.refresh(state.credentials, this.caller);
        state.credentials = { ...state.credentials, ...tokens, generation: state.credentials.generation + 1 };
        await stored.writeSession(this.cookies, state, 'credentials');
      }
      try {
        return await this.#check(state);
      } catch (error) {
        if (!isSessionEnd(error) || refreshes === MAX_REFRESHES) throw error;
      }
    }
  }

  #check({ credentials }: SessionState): Promise<Check> {
    return this.#sessions.check(credentials, this.organizationId, this.caller);
  }

  async #store(state: SessionState, check: Omit<Rights, 'subject'>): Promise<void> {
    const rights = { ...check, subject: subjectOf(state) };
    this.rights = rights;
    await this.#keepFirstOrganization(state, rights);
    this.#sessions.cache.set(state.choice.sessionId, rights);
    await stored.writeRights(this.cookies, rights);
  }

  /** A first organization becomes the chosen one, so that no other can replace it. */
  async #keepFirstOrganization(state: SessionState, { organization, checkedAt }: Rights): Promise<void> {
    if (this.organizationId || !organization) return;
    state.first = { id: organization.id, checkedAt };
    await stored.writeSession(this.cookies, state, 'first');
  }

  /** Removes a rejected session. If the application's key may be the cause, it removes only the rights. */
  async #forget({ choice }: SessionState, rejection: unknown): Promise<void> {
    this.#state = this.rights = undefined;
    this.#sessions.recordEnd(choice.sessionId);
    try {
      await this.#sessions.ruleOutWrongKey(rejection, this.caller);
      stored.deleteSessions(this.cookies);
    } catch (error) {
      if (!(error instanceof JanuaError)) throw error;
      console.error(`Janua cannot check a session: ${error.message}`);
      stored.deleteRights(this.cookies);
    }
  }
}

function subjectOf({ choice, credentials }: SessionState): string {
  return `${choice.chosenAt} ${credentials.refreshKey}`;
}

/** The time may be from another server, whose clock is ahead. */
function isWithin(time: number | undefined, interval: number): boolean {
  return time !== undefined && Math.abs(Date.now() - time) < interval;
}
