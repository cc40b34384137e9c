import type { ErrorCode } from './generated/operations.gen.js';
import type { Challenge } from './proof.js';

/** A field of a request that the server has rejected. */
export interface ErrorDetail {
  field?: string;
  message?: string;
}

/** Content of a `JanuaError` besides its message. */
export interface ErrorFields {
  code: ErrorCode | 'connection_failed' | 'unexpected_response' | 'invalid_state' | (string & {});
  status?: number;
  details?: ErrorDetail[];
  retryAfter?: number;
  requestId?: string;
  challenge?: Challenge;
  cause?: unknown;
}

/**
 * An error response of the server, a failed connection, or a token or webhook that is not valid.
 *
 * The common codes apply to most requests, so the comments of the methods omit them:
 * - request: `validation_error`, `payload_too_large`, `headers_too_large`, `unsupported_media_type`, `request_timeout`,
 *   `idempotency_conflict`
 * - credentials: `authentication_required`, `invalid_token`, `session_expired`, `session_revoked`, `account_suspended`,
 *   `impersonation_not_allowed`, `reauthentication_required`
 * - tenant: `resource_not_found`, `tenant_mismatch`, `tenant_suspended`, `misdirected_request`
 * - limits: `rate_limit_exceeded`, `quota_exceeded`, `insufficient_storage`
 * - server: `internal_error`, `service_unavailable`, `connection_failed`, `unexpected_response`
 */
export class JanuaError extends Error {
  override readonly name = 'JanuaError';
  /** Error code of the API, such as `email_already_exists`. */
  declare readonly code: ErrorFields['code'];
  /** HTTP status; 0 if no server has responded. */
  declare readonly status: number;
  /** Rejected fields of the request. */
  declare readonly details: ErrorDetail[];
  /** Seconds until a repeated request can succeed. */
  declare readonly retryAfter?: number;
  /** Id of the request in the log of the server. */
  declare readonly requestId?: string;
  /** The work that the server demands with `challenge_required`. */
  declare readonly challenge?: Challenge;

  constructor(message: string, fields: ErrorFields) {
    const { cause, status = 0, details = [], ...others } = fields;
    super(message, { cause });
    Object.assign(this, { status, details, ...others });
  }

  /** Includes the message, which `JSON.stringify` omits for other errors. */
  toJSON() {
    return { ...this, message: this.message };
  }
}

/** Codes with which the server rejects the tokens of a session for good. */
const SESSION_ENDS = ['invalid_token', 'session_expired', 'session_revoked', 'token_used'];

/** True if the server has rejected a session. The 401 of a proxy proves nothing about the session. */
export function isSessionEnd(error: unknown): boolean {
  return error instanceof JanuaError && error.status === 401 && SESSION_ENDS.includes(error.code);
}

/** Returns the error for a redirect, or for a success that is not from the API: that of a proxy or a captive portal. */
export function unexpectedResponse({ status, headers }: Response): JanuaError {
  // A browser hides the status of a redirect.
  const kind = status >= 200 && status < 300 ? (headers.get('Content-Type') ?? 'no content') : 'a redirect';
  const message = `The response is not from the API: it is ${kind}. Check baseUrl and proxies`;
  return new JanuaError(message, { code: 'unexpected_response', status });
}

/** Converts an error response. SCIM has its own form of errors (RFC 7644 §3.12), and a proxy may have any. */
export async function readError(response: Response): Promise<JanuaError> {
  const body = Object(await response.json().catch(() => ({})));
  const { code, message, details, retryAfter } = Object(body.error ?? { code: body.scimType, message: body.detail });
  return new JanuaError(message ?? `The server responded with status ${response.status}`, {
    code: typeof code === 'string' ? code : `http_${response.status}`,
    status: response.status,
    details: Array.isArray(details) ? details : [],
    retryAfter: Number(retryAfter ?? response.headers.get('Retry-After')) || undefined,
    requestId: response.headers.get('X-Request-ID') ?? undefined,
    challenge: body.error?.challenge,
  });
}
