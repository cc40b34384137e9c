import { claimsOf } from '../claims.js';
import { isSessionEnd, JanuaError } from '../errors.js';
import { MAX_REFRESHES } from '../session.js';
import * as stored from './session-cookies.js';
import type { Rights, SessionState } from './session-cookies.js';
import type { Check, CheckResult } from './sessions.js';
import { type ResumeOptions, Visit } from './visit.js';

/** The session in the cookies of a request. It refreshes the session, and updates the cookies. */
export class CookieVisit extends Visit {
  #state?: SessionState;

  get organizationId(): string | undefined {
    return this.#state?.choice.organizationId ?? this.#state?.first?.id;
  }

  async resume(options: ResumeOptions = {}): Promise<void> {
    const state = (this.#state = await stored.readSession(this.cookies));
    if (!state) return;
    this.cookies.forbidCaching();
    const known = options.checked?.subject === subjectOf(state) ? options.checked : await this.#findRights(state);
    if (known) await this.#keepFirstOrganization(state, known);
    await this.resumeFrom(known, options);
  }

  /** Starts a session with the code of a login. */
  async start(code: string, codeVerifier: string): Promise<void> {
    const { tokens, accessToken } = await this.sessions.exchange(code, codeVerifier, this.caller);
    const { sid: sessionId = '', org } = claimsOf({ accessToken });
    const check = await this.sessions.check(tokens, { organizationId: org }, this.caller);
    const now = Date.now();
    const choice = { sessionId, organizationId: org ?? check.organization?.id, signedInAt: now, chosenAt: now };
    this.#state = { choice, credentials: { ...tokens, sessionId, generation: 0 } };
    await stored.writeSession(this.cookies, this.#state, 'choice', 'credentials');
    await this.store(check);
  }

  /** Chooses the organization in which the session acts. */
  async switch(organizationId: string): Promise<void> {
    const received = await stored.readSession(this.cookies);
    await this.resume();
    const state = this.#state;
    if (!state || !this.rights) {
      throw new JanuaError('Sign in to continue.', { code: 'authentication_required', status: 401 });
    }
    await this.sessions.switch(this.rights.accessToken, organizationId, this.caller);
    const check = await this.sessions.check(state.credentials, { organizationId, groups: this.groups }, this.caller);
    state.choice = { ...state.choice, organizationId, chosenAt: Date.now() };
    state.first = undefined;
    await stored.writeSession(this.cookies, state, 'choice');
    await this.store(check);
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
      await this.sessions.end(credentials, this.caller).finally(() => this.sessions.recordEnd(credentials.sessionId));
      stored.deleteLogout(this.cookies, credentials);
    }
  }

  protected override get isRefreshDue(): boolean {
    return Date.now() >= this.#state!.credentials.refreshAt;
  }

  /** Checks the session. It refreshes first if that is due, or if Janua rejects the check. */
  protected override async renew(withOverview?: boolean): Promise<CheckResult> {
    const state = this.#state!;
    for (let refreshes = this.isRefreshDue ? 1 : 0; ; refreshes++) {
      if (refreshes > 0) {
        const tokens = await this.sessions.refresh(state.credentials, this.caller);
        state.credentials = { ...state.credentials, ...tokens, generation: state.credentials.generation + 1 };
        await stored.writeSession(this.cookies, state, 'credentials');
      }
      try {
        return await this.check(withOverview);
      } catch (error) {
        if (!isSessionEnd(error) || refreshes === MAX_REFRESHES) throw error;
      }
    }
  }

  protected check(overview?: boolean): Promise<CheckResult> {
    const query = { organizationId: this.organizationId, groups: this.groups, overview };
    return this.sessions.check(this.#state!.credentials, query, this.caller);
  }

  /** A wrong key of the application also causes `invalid_token`, so that code proves nothing. */
  protected override provesEnd(error: JanuaError): boolean {
    return super.provesEnd(error) && error.code !== 'invalid_token';
  }

  protected async store(check: Check): Promise<void> {
    const state = this.#state;
    // A parallel guard has found that the session has ended.
    if (!state) return;
    const rights = { ...check, subject: subjectOf(state) };
    this.rights = rights;
    await this.#keepFirstOrganization(state, rights);
    this.sessions.cache.set(state.choice.sessionId, rights);
    await stored.writeRights(this.cookies, rights);
  }

  /** Removes a rejected session. If the application's key may be the cause, it removes only the rights. */
  protected async forget(rejection: JanuaError): Promise<void> {
    if (this.#state) this.sessions.recordEnd(this.#state.choice.sessionId);
    this.#state = this.rights = undefined;
    try {
      await this.sessions.ruleOutWrongKey(rejection, this.caller);
      stored.deleteSessions(this.cookies);
    } catch (error) {
      if (!(error instanceof JanuaError)) throw error;
      console.error(`Janua cannot check a session: ${error.message}`);
      stored.deleteRights(this.cookies);
    }
  }

  /** Returns the newest rights in the process or the cookie that agree with the session. */
  async #findRights(state: SessionState): Promise<Rights | undefined> {
    const endedAt = this.sessions.endedAt(state.choice.sessionId);
    const agrees = (rights?: Rights): rights is Rights => {
      const id = rights?.organization?.id;
      const isCurrent = rights?.subject === subjectOf(state) && rights.checkedAt > endedAt;
      return isCurrent && (!id || id === (this.organizationId ?? id));
    };
    const candidates = [this.sessions.cache.get(state.choice.sessionId), await stored.readRights(this.cookies)];
    return candidates.filter(agrees).sort((one, other) => other.checkedAt - one.checkedAt)[0];
  }

  /** A first organization becomes the chosen one, so that no other can replace it. */
  async #keepFirstOrganization(state: SessionState, { organization, checkedAt }: Rights): Promise<void> {
    if (this.organizationId || !organization) return;
    state.first = { id: organization.id, checkedAt };
    await stored.writeSession(this.cookies, state, 'first');
  }
}

function subjectOf({ choice, credentials }: SessionState): string {
  return `${choice.chosenAt} ${credentials.refreshKey}`;
}
