/** Middleware for Express 4 and 5. It needs no package of Express. */
import { AsyncLocalStorage } from 'node:async_hooks';

import { createAuth, JanuaAuth } from './auth.js';
import { GuardRejection, type Guards, UNUSED_GUARD } from './guards.js';
import { hasBearer } from './requests.js';
import { type GuardArguments, parseRequirement } from './requirement.js';
import { isCacheHeader } from './responses.js';
import { fitCookies } from './session-cookies.js';
import type { AuthOptions } from './settings.js';
import type { Visitor } from './visitor.js';

export { GuardRejection };

declare global {
  namespace Express {
    interface Request {
      /** The sender of the request, from `januaMiddleware`. */
      visitor: Visitor;
    }
  }
}

interface ExpressApplication {
  use(handler: never): unknown;
}

interface ExpressRequest {
  method: string;
  originalUrl: string;
  headers: Record<string, string | string[] | undefined>;
  ip?: string;
  app?: ExpressApplication;
  visitor?: Visitor;
}

interface ExpressResponse {
  statusCode: number;
  headersSent: boolean;
  append(name: string, value: string): unknown;
  setHeader(name: string, value: string): unknown;
  getHeaders(): Record<string, unknown>;
  removeHeader(name: string): unknown;
  writeHead(...parameters: never[]): unknown;
  end(body?: string): unknown;
  destroy(error: Error): unknown;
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
    const { headers, guards } = (request.visitor = await auth.authenticate(head, { clientAddress: request.ip }));
    addHeaders(headers, response, hasBearer(head));
    const { app } = request;
    guards.enforce(() => {
      if (app) addErrorHandler(app);
      holdOutput(response, guards);
    });
    return undefined;
  });
}

/**
 * Admits signed-in users. With permissions, it admits the users and access keys that have all of them. A last argument
 * can require a `group` or a `feature`. Other requests receive the response that `visitor.guard` describes.
 *
 * @throws TypeError for an undefined or empty value, an unknown option, or a name that no feature can have.
 */
export function requireAuth(...required: GuardArguments): Middleware {
  if (typeof required.at(-1) === 'function') throw new TypeError('Write requireAuth() with parentheses');
  // Invariant: a guard that a request creates must run. Inside a handler, `await requireAuth(…)` would otherwise only
  // create a middleware, and admit everybody.
  const guards = currentGuards.getStore();
  const markAsRun = guards?.expect();
  const requirement = parseRequirement(required);
  const guard = middleware(async ({ visitor }) => {
    if (!visitor) throw new Error('requireAuth needs app.use(januaMiddleware()) before it');
    const verdict = visitor.judge(requirement);
    // The caller may continue without waiting for `next`.
    visitor.guards.add(verdict.then((rejection) => rejection?.clone()));
    markAsRun?.();
    return verdict;
  });
  // With `await`, the handler stops before it changes anything.
  return guards ? Object.assign(guard, { then: throwUnusedGuard }) : guard;
}

/** The guards of the request that is being handled. */
const currentGuards = new AsyncLocalStorage<Guards | undefined>();

function throwUnusedGuard(): never {
  throw new TypeError(UNUSED_GUARD);
}

/** The applications that have the error handler. */
const prepared = new WeakSet<ExpressApplication>();

/** Ends the response after a guard's rejection, which Express would log as a crash. The routes exist by now. */
function addErrorHandler(app: ExpressApplication): void {
  if (prepared.has(app)) return;
  prepared.add(app);
  const handler = (error: unknown, _: unknown, response: ExpressResponse, next: (error: unknown) => void) => {
    if (!(error instanceof GuardRejection) || response.headersSent) return next(error);
    response.statusCode = error.status;
    response.end();
  };
  app.use(handler as never);
}

/** The methods that start a response. */
const OUTPUT = ['writeHead', 'flushHeaders', 'write', 'end'] as const;
type Output = Record<(typeof OUTPUT)[number], (...values: unknown[]) => unknown>;

/**
 * Holds the output of a response until the guards have decided, and sends a rejection in its place.
 *
 * Decision: an error handler would not be enough. The application's own ones come first, and a handler without `await`
 * responds before the guard throws.
 */
function holdOutput(response: ExpressResponse, guards: Guards): void {
  const output = response as unknown as Output;
  const original = Object.fromEntries(OUTPUT.map((name) => [name, output[name].bind(response)])) as Output;
  const earlierHeaders = structuredClone(response.getHeaders());
  const held: (() => unknown)[] = [];
  let state: 'undecided' | 'open' | 'closed' = response.headersSent ? 'open' : 'undecided';

  const decide = async () => {
    const rejection = await guards.rejection().catch((error) => {
      console.error(error);
      return new Response(null, { status: 500 });
    });
    state = rejection ? 'closed' : 'open';
    if (!rejection) return held.forEach((write) => write());
    const body = await rejection.text();
    // The headers of earlier middleware stay, such as those for CORS. The handler's own may contain its data.
    for (const name of Object.keys(response.getHeaders())) response.removeHeader(name);
    setAll({ ...earlierHeaders, 'content-length': String(new TextEncoder().encode(body).length) }, response);
    addHeaders(rejection.headers, response);
    original.writeHead(rejection.status);
    original.end(body);
  };

  for (const name of OUTPUT) {
    output[name] = (...values) => {
      if (state === 'undecided' && held.length === 0 && guards.haveAdmitted) state = 'open';
      if (state === 'open') return original[name](...values);
      if (state === 'undecided' && held.push(() => original[name](...values)) === 1) {
        decide().catch((error) => response.destroy(error));
      }
      return name === 'write' || response;
    };
  }
}

/** Sends the response of a step, or continues if there is none. */
function middleware(step: (request: ExpressRequest, response: ExpressResponse) => Promise<Response | undefined>) {
  const run: Middleware = (request, response, next) => {
    if (typeof next !== 'function') throwUnusedGuard();
    const send = async (result: Response | undefined) => {
      if (!result) return currentGuards.run(request.visitor?.guards, next);
      response.statusCode = result.status;
      addHeaders(result.headers, response);
      response.end(await result.text());
    };
    step(request, response).then(send).catch(next);
  };
  return run;
}

/** Adds headers. The cookies follow when the response starts, because a guard may change them. */
function addHeaders(headers: Headers, response: ExpressResponse, isBearer = false): void {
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
    if (isBearer || cookies.length > 0) forbidCaching(response);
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
