import { encodeBase64 } from '../base64.js';
import { claimsOf } from '../claims.js';
import type { JanuaError } from '../errors.js';
import type { Cookies } from './cookies.js';
import type { Rights } from './session-cookies.js';
import type { Check, CheckResult, Sessions } from './sessions.js';
import { type ResumeOptions, Visit } from './visit.js';

/** The form of a JWT. Any other text needs no call to Janua. */
const JWT = /^[\w-]+\.[\w-]+\.[\w-]+$/;

/**
 * The session of an access token in `Authorization`.
 *
 * Decision: the token is sent to Janua instead of being verified locally. Its signature stays valid after a logout or a
 * removal from the organization.
 */
export class TokenVisit extends Visit {
  readonly #token: string;
  /** Digest of the token and the IP address. */
  #subject = '';

  constructor(token: string, sessions: Sessions, cookies: Cookies, ipAddress?: string) {
    super(sessions, cookies, ipAddress);
    this.#token = token;
  }

  get organizationId(): string | undefined {
    // The claims of the token are unverified until a check has succeeded.
    return this.rights && (this.rights.organization?.id ?? claimsOf({ accessToken: this.#token }).org);
  }

  async resume(options: ResumeOptions = {}): Promise<void> {
    if (!JWT.test(this.#token)) return;
    const text = new TextEncoder().encode(`${this.#token} ${this.caller.ipAddress}`);
    this.#subject = encodeBase64(new Uint8Array(await crypto.subtle.digest('SHA-256', text)));
    await this.resumeFrom(options.checked?.subject === this.#subject ? options.checked : this.#findRights(), options);
  }

  protected check(overview?: boolean): Promise<CheckResult> {
    return this.sessions.checkToken(this.#token, { groups: this.groups, overview }, this.caller);
  }

  protected async store(check: Check): Promise<void> {
    this.rights = { ...check, subject: this.#subject };
    this.sessions.tokenCache.set(this.#subject, this.rights);
  }

  protected async forget(rejection: JanuaError): Promise<void> {
    // The id comes from a checked token. Otherwise a forged one could discard the checks of any session.
    const known = this.#findRights();
    if (known) this.sessions.recordEnd(sessionIdOf(known));
    this.sessions.tokenCache.delete(this.#subject);
    this.rights = undefined;
    this.rejection = rejection;
    await this.sessions.ruleOutWrongKey(rejection, this.caller);
  }

  #findRights(): Rights | undefined {
    const rights = this.sessions.tokenCache.get(this.#subject);
    if (!rights || Date.now() >= rights.expiresAt) return undefined;
    return rights.checkedAt > this.sessions.endedAt(sessionIdOf(rights)) ? rights : undefined;
  }
}

function sessionIdOf({ accessToken }: Rights): string {
  return claimsOf({ accessToken }).sid!;
}
