/** Middleware for Express 4 and 5. It needs no package of Express. */
import { assertName } from '../permissions.js';
import { createAuth, JanuaAuth } from './auth.js';
import { accessKeyOf } from './requests.js';
import { isCacheHeader } from './responses.js';
import { fitCookies } from './session-cookies.js';
import type { AuthOptions } from './settings.js';
import type { Visitor } from './visitor.js';

declare global {
  namespace Express {
    interface Request {
      /** The sender of the request, from `januaMiddleware`. */
      visitor: Visitor;
    }
  }
}

interface ExpressRequest {
  method: string;
  originalUrl: string;
  headers: Record<string, string | string[] | undefined>;
  ip?: string;
  visitor?: Visitor;
}

interface ExpressResponse {
  statusCode: number;
  append(name: string, value: string): unknown;
  setHeader(name: string, value: string): unknown;
  getHeaders(): Record<string, unknown>;
  removeHeader(name: string): unknown;
  writeHead(...parameters: never[]): unknown;
  end(body: string): unknown;
}

type Middleware = (request: ExpressRequest, response: ExpressResponse, next: (error?: unknown) => void) => void;

/**
 * Serves the routes below `/auth`, and sets `request.visitor`. Behind a proxy, set `trust proxy` of Express.
 *
 * @throws TypeError for a missing or invalid option.
 */
export function januaMiddleware(options?: AuthOptions | JanuaAuth): Middleware {
  if (arguments.length > 1) throw new TypeError('Write januaMiddleware() with parentheses');
  const auth = options instanceof JanuaAuth ? options : createAuth(options);
  return middleware(async (request, response) => {
    const get = (name: string) => request.headers[name.toLowerCase()]?.toString() ?? null;
    // The host has no meaning. A target such as `*` or `http://…` is no path.
    const url = `http://localhost/${request.originalUrl.replace(/^\//, '')}`;
    const head = { method: request.method, url, headers: { get } };
    const route = await auth.handle(head, { clientAddress: request.ip });
    if (route) return route;
    request.visitor = await auth.authenticate(head, { clientAddress: request.ip });
    addHeaders(request.visitor.headers, response, Boolean(accessKeyOf(head)));
    return undefined;
  });
}

/**
 * Admits signed-in users. With permissions, it admits the users and access keys that have all of them. Other requests
 * receive the response of `visitor.guard`.
 *
 * @throws TypeError for an undefined or empty permission.
 */
export function requireAuth(...permissions: string[]): Middleware {
  for (const permission of permissions) assertName(permission, 'A permission');
  return middleware(async ({ visitor }) => {
    if (!visitor) throw new Error('requireAuth needs app.use(januaMiddleware()) before it');
    return visitor.guard(...permissions);
  });
}

/** Sends the response of a step, or continues if there is none. */
function middleware(step: (request: ExpressRequest, response: ExpressResponse) => Promise<Response | undefined>) {
  const run: Middleware = (request, response, next) => {
    const send = async (result: Response | undefined) => {
      if (!result) return next();
      response.statusCode = result.status;
      addHeaders(result.headers, response);
      response.end(await result.text());
    };
    step(request, response).then(send).catch(next);
  };
  return run;
}

/** Adds headers. The cookies follow when the response starts, because a guard may change them. */
function addHeaders(headers: Headers, response: ExpressResponse, hasKey = false): void {
  for (const [name, value] of headers) if (name !== 'set-cookie' && name !== 'vary') response.setHeader(name, value);
  if (!headers.has('Vary')) return;
  response.append('Vary', 'Cookie');
  const writeHead = response.writeHead.bind(response) as (status: number, ...reason: unknown[]) => unknown;
  response.writeHead = (status: number, ...rest: unknown[]) => {
    // Headers among the arguments would replace those that follow here.
    setAll(rest.find((one) => one && typeof one === 'object') ?? {}, response);
    if (!/\bcookie\b/i.test(String(response.getHeaders().vary))) response.append('Vary', 'Cookie');
    const cookies = fitCookies(headers.getSetCookie(), Object.entries(response.getHeaders()));
    for (const cookie of cookies) response.append('Set-Cookie', cookie);
    if (hasKey || cookies.length > 0) forbidCaching(response);
    return writeHead(status, ...rest.filter((one) => typeof one === 'string'));
  };
}

/** Sets the headers of `writeHead`: an object, a list of pairs, or a list in which names and values alternate. */
function setAll(headers: object, response: ExpressResponse): void {
  const entries = Array.isArray(headers) ? headers : Object.entries(headers);
  const list = Array.isArray(entries[0]) ? entries.flat() : entries;
  for (let index = 0; index < list.length; index += 2) response.removeHeader(list[index]);
  for (let index = 0; index < list.length; index += 2) {
    const [name, value] = list.slice(index);
    if (name.toLowerCase() in response.getHeaders()) response.append(name, value);
    else response.setHeader(name, value);
  }
}

function forbidCaching(response: ExpressResponse): void {
  for (const name of Object.keys(response.getHeaders())) if (isCacheHeader(name)) response.removeHeader(name);
  const setHeader = response.setHeader.bind(response);
  setHeader('Cache-Control', 'private, no-store');
  // An earlier middleware may wrap `writeHead` too, and set its headers after this function.
  response.setHeader = (name, value) => (isCacheHeader(name) ? response : setHeader(name, value));
}
