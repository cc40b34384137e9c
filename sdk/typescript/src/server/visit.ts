import type { Overview } from '../elements/source.js';
import { JanuaError } from '../errors.js';
import { isOutage } from './breaker.js';
import type { Cookies } from './cookies.js';
import type { Rights } from './session-cookies.js';
import { type Caller, type Check, type CheckResult, hasEnded, type Sessions } from './sessions.js';

/** Milliseconds between two checks that are not due. */
const RECHECK_INTERVAL = 10_000;

/** Groups that one check can name. */
const MAX_GROUPS = 20;

export interface ResumeOptions {
  /** Rights that the proxy of Next.js has accepted for this request. */
  checked?: Rights;
  /** Checks the session even if that is not due, and loads the overview with the same call. */
  withOverview?: boolean;
}

/** The session of one request, from its cookies or its access token. It decides when a check is due. */
export abstract class Visit {
  readonly cookies: Cookies;
  readonly caller: Caller;
  /** The rights of the visitor, or `undefined` if nobody is signed in. */
  rights?: Rights;
  /** The result of `withOverview`, unless that check has failed. */
  overview?: Overview;
  /** Janua's reason for rejecting an access token. */
  rejection?: JanuaError;
  protected readonly sessions: Sessions;
  /** The groups that guards have needed. Each check names them, so that their routes cost no further call. */
  protected groups: string[] = [];

  constructor(sessions: Sessions, cookies: Cookies, ipAddress?: string) {
    this.sessions = sessions;
    this.cookies = cookies;
    this.caller = { ipAddress, supervisor: sessions.breaker.createSupervisor() };
  }

  /** The chosen organization. It stays chosen after it has removed or rejected the user. */
  abstract get organizationId(): string | undefined;

  /** Reads the session, and checks it if that is due. */
  abstract resume(options?: ResumeOptions): Promise<void>;

  /**
   * Checks the session before that is due. It never refreshes, and keeps the rights if the check fails.
   * Returns true if the rights may have changed.
   */
  async recheck(): Promise<boolean> {
    const known = this.rights;
    if (!known || isWithin(known.recheckedAt, RECHECK_INTERVAL)) return false;
    try {
      await this.store({ ...(await this.check()), recheckedAt: Date.now() });
      return true;
    } catch (error) {
      if (!(error instanceof JanuaError)) throw error;
      const isEnd = this.provesEnd(error);
      await (isEnd ? this.forget(error) : this.store({ ...known, recheckedAt: Date.now() }));
      return isEnd;
    }
  }

  /** Checks the session with a further group. A failure is an error, because no earlier result exists for that group. */
  async checkGroup(name: string): Promise<void> {
    const recheckedAt = this.rights?.recheckedAt;
    this.groups = [...this.groups.filter((other) => other !== name), name].slice(-MAX_GROUPS);
    try {
      await this.store({ ...(await this.check()), recheckedAt });
    } catch (error) {
      if (!(error instanceof JanuaError) || !this.provesEnd(error)) throw error;
      await this.forget(error);
    }
  }

  /** Uses the known rights while they are fresh, and otherwise replaces them. */
  protected async resumeFrom(known: Rights | undefined, { checked, withOverview }: ResumeOptions): Promise<void> {
    this.groups = known?.checkedGroups ?? [];
    const fresh = known && (known === checked || this.#isFresh(known)) ? known : undefined;
    if (fresh && !withOverview) return void (this.rights = fresh);
    try {
      const { overview, ...check } = await this.renew(withOverview);
      this.overview = overview;
      await this.store({ ...check, recheckedAt: known?.recheckedAt });
    } catch (error) {
      if (!(error instanceof JanuaError)) throw error;
      if (hasEnded(error)) return this.forget(error);
      if (fresh) return void (this.rights = fresh);
      if (!known || !isOutage(error) || !this.#survivesOutage(known)) throw error;
      await this.store({ ...known, failedAt: Date.now() });
    }
  }

  /** Requests the current rights. */
  protected abstract check(withOverview?: boolean): Promise<CheckResult>;

  /** Requests the current rights when a check is due. */
  protected renew(withOverview?: boolean): Promise<CheckResult> {
    return this.check(withOverview);
  }

  /** Sets `rights`, and keeps them for later requests. */
  protected abstract store(check: Check & Pick<Rights, 'failedAt' | 'recheckedAt'>): Promise<void>;

  /** Removes the rights of a rejected session. */
  protected abstract forget(rejection: JanuaError): Promise<void>;

  /** True if the error of `check` means that the session has ended. */
  protected provesEnd(error: JanuaError): boolean {
    return hasEnded(error);
  }

  protected get isRefreshDue(): boolean {
    return false;
  }

  #isFresh({ ipAddress, checkedAt, failedAt, expiresAt }: Rights): boolean {
    if (ipAddress !== this.caller.ipAddress || Date.now() >= expiresAt) return false;
    const interval = this.sessions.checkInterval;
    return isWithin(failedAt, interval) || (isWithin(checkedAt, interval) && !this.isRefreshDue);
  }

  /**
   * Decision: during an outage, the cached rights stay valid until their token expires, so users stay signed in. From
   * another IP address they last only for `checkInterval` after their check, because an organization's IP rule may deny
   * that address.
   */
  #survivesOutage({ ipAddress, checkedAt, expiresAt }: Rights): boolean {
    const isRecent = isWithin(checkedAt, this.sessions.checkInterval);
    return Date.now() < expiresAt && (ipAddress === this.caller.ipAddress || isRecent);
  }
}

/** The time may be from another server, whose clock is ahead. */
function isWithin(time: number | undefined, interval: number): boolean {
  return time !== undefined && Math.abs(Date.now() - time) < interval;
}
