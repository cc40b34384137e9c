import type { Body, Query } from '../api.js';
import { isSessionEnd } from '../errors.js';
import { readMessages } from '../streams.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** The end of a session. */
export interface SessionEnd {
  /** A reason of the event `session.revoked`, or `expired`. It is `unknown` if the end came without a connection. */
  reason: string;
}

/** Sessions of the user who is signed in. */
export class Sessions extends Resource {
  /**
   * Lists the sessions of the current user.
   *
   * `GET /sessions` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(options?: CallOptions) {
    return this.items('GET /sessions', 'sessions', {}, options);
  }

  /**
   * Returns the user and organization of the session, and a new access token if its claims have changed.
   * With `overview`, it also returns the user's organizations and the number of invitations.
   *
   * `GET /sessions/current` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required` or a common
   * code.
   */
  current(query: Query<'GET /sessions/current'> = {}, options?: CallOptions) {
    return this.request('GET /sessions/current', { query }, options);
  }

  /**
   * Returns the current rights of the session of a refresh token or access token, which stays valid.
   * Requires a secret key.
   *
   * `POST /sessions/check` needs no key where there is a default tenant.
   * @throws JanuaError with `token_used`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found` or a common code.
   */
  check(body: Body<'POST /sessions/check'>, options?: CallOptions) {
    return this.request('POST /sessions/check', { body }, options);
  }

  /**
   * Revokes one session of the current user.
   *
   * `DELETE /sessions/{sessionId}` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  revoke(sessionId: string, options?: CallOptions) {
    return this.request('DELETE /sessions/{sessionId}', { path: [sessionId] }, options);
  }

  /**
   * Revokes all sessions except the current one.
   *
   * `DELETE /sessions` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  revokeOthers(options?: CallOptions) {
    return this.request('DELETE /sessions', {}, options);
  }

  /**
   * Waits until the current session ends, and removes it from the client. It connects again after an interruption.
   *
   * `GET /sessions/current/stream` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  async watch(options: CallOptions = {}): Promise<SessionEnd> {
    let session = await this.client.session.get();
    const open = async (signal: AbortSignal) => {
      session = (await this.client.session.get()) ?? session;
      return this.client.open('GET /sessions/current/stream', {}, { ...options, signal });
    };
    let end: SessionEnd = { reason: 'unknown' };
    try {
      for await (const { data } of readMessages(open, options.signal)) {
        if (!data) continue;
        end = JSON.parse(data);
        break;
      }
    } catch (error) {
      if (!(session && isSessionEnd(error))) throw error;
    }
    if (session) await this.client.session.remove(session);
    return end;
  }
}
