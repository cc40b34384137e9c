/** Requests to the REST API, with the administrator's cookie. */

import { askForConfirmation } from './confirmation.js';
import { t } from './i18n.js';
import { storeMarks } from './managed.js';
import { route } from './router.js';

const BASE = new URL('..', location.href).href.slice(0, -1);
const CLUSTER_PATH = /^\/(admin|health)\//;

/**
 * The `ETag` of each loaded resource. A `PATCH` or `PUT` sends it, so that it overwrites no change of a colleague unseen.
 * @type {Map<string, string>}
 */
const etags = new Map();

/** @type {(request: Pick<ApiRequest, 'path' | 'headers'>) => string} */
const resourceOf = ({ path, headers }) => `${headers['X-Tenant-ID']}${path}`;

/**
 * Forgets the version of a resource that the page no longer shows. No reload would replace it after a conflict.
 * @param {ApiRequest} request
 */
export function forgetVersion(request) {
  etags.delete(resourceOf(request));
}

/** A rejected request, or one without a response (status 0). */
export class ApiError extends Error {
  /**
   * @param {number} status
   * @param {Api.Error['error']} error
   * @param {string | null} [requestId]
   */
  constructor(status, { code, message, details = [], retryAfter }, requestId) {
    super(message);
    this.status = status;
    this.code = code;
    this.details = details;
    this.retryAfter = retryAfter;
    this.requestId = requestId;
  }
}

/**
 * Describes a request in the selected tenant. Empty query parameters are omitted.
 * @template {Operation} O
 * @param {O} operation
 * @param {Input<O>} input
 * @returns {ApiRequest<Output<O>>}
 */
export function request(operation, { path, query, body, organization, etag }) {
  const [method = '', template = ''] = operation.split(' ');
  const segments = new Map(Object.entries(path ?? {}));
  const filled = template.replace(/{(\w+)}/g, (_, name) => encodeURIComponent(String(segments.get(name))));
  const given = Object.entries(query ?? {}).filter(([, value]) => value != null && value !== '');
  const search = new URLSearchParams(given.map(([name, value]) => [name, String(value)]));

  /** @type {Record<string, string>} */
  const headers = {};
  if (!CLUSTER_PATH.test(template)) headers['X-Tenant-ID'] = route.value.tenant;
  if (organization) headers['X-Organization-ID'] = organization;
  if (etag) headers['If-Match'] = etag;
  const isText = typeof body === 'string';
  if (body !== undefined) headers['Content-Type'] = isText ? 'application/x-ndjson' : 'application/json';
  return {
    method,
    path: search.size ? `${filled}?${search}` : filled,
    headers,
    body: isText ? body : JSON.stringify(body),
  };
}

/** @typedef {{ isPoll?: boolean, idempotencyKey?: string, signal?: AbortSignal }} SendOptions */

/**
 * The last request that replaces the cookie. Until its response arrives, other requests still carry the former cookie.
 * @type {Promise<unknown>}
 */
let lastConfirmation = Promise.resolve();

/**
 * Sends a request. Returns `data` of the envelope, or a `Blob` for a download. If the login is too old, the
 * administrator confirms it, and the request is repeated. A poll opens no dialog.
 * @template Result
 * @param {ApiRequest<Result>} request
 * @param {SendOptions} [options]
 * @returns {Promise<Result>}
 * @throws {ApiError}
 */
export async function send(request, options = {}) {
  try {
    return await sendOnce(request, options);
  } catch (error) {
    const { code } = /** @type {ApiError} */ (error);
    const mayConfirm = code === 'reauthentication_required' && !options.isPoll;
    // A confirmation may have replaced the cookie, also in another tab.
    if (code === 'invalid_token' || code === 'session_revoked') await lastConfirmation;
    else if (!mayConfirm || !(await askForConfirmation())) throw error;
    return sendOnce(request, options);
  }
}

/** @param {BodyOf<'POST /admin/me/confirmation'>} body */
export function confirmLogin(body) {
  const confirmed = sendOnce(request('POST /admin/me/confirmation', { body }), {});
  lastConfirmation = confirmed.catch(() => {});
  return confirmed;
}

/**
 * @template Result
 * @param {ApiRequest<Result>} request
 * @param {SendOptions} options
 * @returns {Promise<Result>}
 */
async function sendOnce({ method, path, headers: given, body }, { isPoll, idempotencyKey, signal }) {
  const resource = resourceOf({ path, headers: given });
  const headers = new Headers({ ...given, 'X-Janua-Console': '1' });
  if (isPoll) headers.set('X-Janua-Poll', '1');
  if (idempotencyKey && method !== 'GET') headers.set('Idempotency-Key', idempotencyKey);
  const version = etags.get(resource);
  if (version && (method === 'PATCH' || method === 'PUT')) headers.set('If-Match', version);

  const response = await fetch(BASE + path, { method, headers, body, signal, cache: 'no-store' }).catch(noResponse);
  const isJson = /^application\/(scim\+)?json/.test(response.headers.get('Content-Type') ?? '');
  const content = await (isJson ? response.json() : response.blob()).catch(noResponse);
  if (!response.ok) {
    const foreign = {
      code: 'unknown',
      message: t('The server responded with status {status}.', { status: response.status }),
    };
    throw new ApiError(response.status, content.error ?? foreign, response.headers.get('X-Request-ID'));
  }
  // A proxy that compresses marks the tag as weak.
  const etag = response.headers.get('ETag')?.replace(/^W\//, '');
  if (etag && method === 'GET') etags.set(resource, etag);
  if (content.data && method === 'GET') storeMarks(resource, content.data);
  return content.data ?? content;
}

/** @returns {never} */
function noResponse() {
  throw new ApiError(0, { code: 'no_response', message: t('The server did not respond. Check your connection.') });
}

/** Returns an `Idempotency-Key`. Browsers offer `crypto.randomUUID` only with HTTPS. */
export function newIdempotencyKey() {
  return Array.from(crypto.getRandomValues(new Uint32Array(4)), (part) => part.toString(16)).join('-');
}

/**
 * Returns the `curl` command of a request. A shell variable stands for the credential.
 * @param {ApiRequest} request
 */
export function toCurl({ method, path, headers, body }) {
  const quote = (/** @type {string} */ text) => `'${text.replaceAll("'", "'\\''")}'`;
  const credential = CLUSTER_PATH.test(path)
    ? 'Authorization: Bearer $JANUA_OPERATOR_TOKEN'
    : 'X-API-Key: $JANUA_SECRET_KEY';
  return [
    `curl -X ${method} ${quote(BASE + path)}`,
    `-H "${credential}"`,
    ...Object.entries(headers).map(([name, value]) => `-H ${quote(`${name}: ${value}`)}`),
    ...(body === undefined ? [] : [`--data-binary ${quote(body)}`]),
  ].join(' \\\n  ');
}
