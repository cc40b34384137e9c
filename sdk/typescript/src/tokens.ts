import { decodeBase64 } from './base64.js';
import { JanuaError } from './errors.js';
import type { KeyCache } from './keys.js';

/** Claims of an access token (RFC 7519). */
export interface AccessTokenClaims {
  /** Public address of the server. */
  iss: string;
  /** Audience: the setting of the tenant, or the issuer. In a restricted token, it follows `urn:janua:restricted:`. */
  aud: string;
  /** Id of the user. */
  sub: string;
  /** Id of the tenant. */
  tid: string;
  /** Id of the session. */
  sid: string;
  /** The application whose callback has received the login. It is absent after a login through the REST API. */
  client_id?: string;
  /** Organization in which the session acts, with the roles and permissions of the user there. */
  org?: string;
  roles?: string[];
  permissions?: string[];
  /** Set if the identity provider of `org` has signed in a guest. The token proves nothing outside `org`. */
  restricted?: true;
  /** Set if a custom claim is absent because it is too large. */
  claims_overage?: true;
  /** The party that acts for the user: a client after a token exchange, or an impersonator. */
  act?: { sub: string; act?: AccessTokenClaims['act'] };
  /** Methods of the login (RFC 8176). */
  amr: string[];
  /** Times in Unix seconds: login, issue and expiry. */
  auth_time: number;
  iat: number;
  exp: number;
  jti: string;
  /** Custom claims. */
  [name: string]: unknown;
}

type SharedClaims = Pick<
  AccessTokenClaims,
  'iss' | 'org' | 'roles' | 'permissions' | 'restricted' | 'act' | 'iat' | 'exp'
>;

/** Claims of an access token of the OpenID provider (RFC 9068). */
export interface OAuthTokenClaims extends SharedClaims {
  aud: string | string[];
  /** The user or, with client credentials, the client. */
  sub: string;
  client_id: string;
  /** The granted scopes, separated by spaces. */
  scope?: string;
  /** The session of the user. It is absent with client credentials. */
  sid?: string;
  /** Further claims, such as `groups` and custom ones. */
  [name: string]: unknown;
}

/** Claims that a token must have. */
export interface ExpectedClaims {
  audience?: string;
  issuer?: string;
  /** Accepts only tokens of this application. */
  clientId?: string;
  /** Accepts tokens with the claim `restricted`. Serve them only data of their `org`, and nothing personal. */
  allowRestricted?: boolean;
}

/**
 * Claims that the token of a session must have. It needs `clientId`, because a user whom the access rule of your
 * application denies can still obtain other tokens. `allowAnyClient` accepts those too, such as that of `auth.login`.
 */
export type ExpectedSessionClaims = ExpectedClaims & ({ clientId: string } | { allowAnyClient: true });

/** The options of both kinds of token. */
type Options = ExpectedClaims & { allowAnyClient?: boolean };

/** Parameters of the Web Crypto API. A key is used only with its own algorithm. */
const ALGORITHMS: Record<string, (EcKeyImportParams & EcdsaParams) | Algorithm | RsaHashedImportParams> = {
  ES256: { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' },
  EdDSA: { name: 'Ed25519' },
  RS256: { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' },
};

/** Accepted difference between the clocks of server and client in seconds. */
const CLOCK_TOLERANCE = 5;

/** The beginning of each audience of a restricted token. */
const RESTRICTED_AUDIENCE = 'urn:janua:restricted:';

/** Verifies an access token of a session or of the OpenID provider. Each kind has its own keys. */
export async function verifyToken<Claims extends AccessTokenClaims | OAuthTokenClaims>(
  keys: KeyCache,
  kind: 'session' | 'provider',
  token: string,
  expected: Options = {},
): Promise<Claims> {
  assertExpected(expected);
  const { audience, issuer, clientId, allowAnyClient, allowRestricted } = expected;
  if (kind === 'session' && clientId == null && allowAnyClient !== true) {
    throw new TypeError('The option clientId or allowAnyClient is required');
  }
  const [header = '', payload = '', signature = '', ...rest] = String(token).split('.');
  const { kid, crit, typ } = parse<Record<string, unknown> | null>(header) ?? {};
  if (rest.length > 0 || typeof kid !== 'string') throw invalid('The access token is malformed');
  if (crit !== undefined) throw invalid('The access token has a critical extension');
  if (kind === 'session' && typ === 'at+jwt') throw invalid('A token of the OpenID provider needs verifyOAuthToken');
  const jwk = await keys.find(kid);
  const algorithm = ALGORITHMS[jwk?.alg ?? ''];
  if (!jwk || !algorithm) throw invalid('The key of the access token is unknown');

  const key = await crypto.subtle.importKey('jwk', jwk, algorithm, false, ['verify']);
  const content = new TextEncoder().encode(`${header}.${payload}`);
  if (!(await crypto.subtle.verify(algorithm, key, decode(signature), content))) {
    throw invalid('The signature of the access token does not match');
  }
  const claims = parse<Claims>(payload);
  // An ID token has the same keys, and may have the same `typ`.
  if (kind === 'provider' && (typeof claims.client_id !== 'string' || (typ !== 'at+jwt' && typ !== 'JWT'))) {
    throw invalid('The token is no access token of the OpenID provider');
  }
  if (claims.exp + CLOCK_TOLERANCE <= Date.now() / 1000) {
    throw new JanuaError('The access token has expired', { code: 'session_expired', status: 401 });
  }
  if (claims.restricted && !allowRestricted) throw restrictedSession();
  const isAccepted = (one: string) => one === audience || (claims.restricted && one === RESTRICTED_AUDIENCE + audience);
  const hasAudience = audience == null || [claims.aud].flat().some(isAccepted);
  if (!hasAudience || (issuer ?? claims.iss) !== claims.iss) {
    throw invalid('The access token has another audience or issuer');
  }
  if (clientId != null && claims.client_id !== clientId) throw invalid('The access token is for another application');
  if (claims.cnf) throw invalid('The access token is bound to a DPoP key');
  return claims;
}

/** Rejects an unset variable or an unknown name, with which the verification would accept more tokens than meant. */
function assertExpected({ allowAnyClient, allowRestricted, ...claims }: Options): void {
  for (const [name, value] of Object.entries(claims)) {
    if (value == null || !['audience', 'issuer', 'clientId'].includes(name)) {
      throw new TypeError(`The option ${name} is invalid`);
    }
  }
}

/** Returns the error for the token of a restricted session. */
export function restrictedSession(): JanuaError {
  return invalid('The session is restricted to one organization. Sign in another way');
}

function parse<T>(part: string): T {
  try {
    return JSON.parse(new TextDecoder().decode(decodeBase64(part)));
  } catch {
    throw invalid('The access token is malformed');
  }
}

function decode(part: string): Uint8Array<ArrayBuffer> {
  try {
    return decodeBase64(part);
  } catch {
    throw invalid('The access token is malformed');
  }
}

function invalid(message: string): JanuaError {
  return new JanuaError(message, { code: 'invalid_token', status: 401 });
}
