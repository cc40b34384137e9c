/** Middleware for Express 4 and 5. It needs no package of Express. */
import { createAuth, JanuaAuth } from './auth.js';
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
  writeHead(...parameters: never[]): unknown;
  end(body: string): unknown;
}

type Middleware = (request: ExpressRequest, response: ExpressResponse, next: (error?: unknown) => void) => void;

/** Serves the routes below `/auth`, and sets `request.visitor`. Behind a proxy, set `trust proxy` of Express. */
export function januaMiddleware(options?: AuthOptions | JanuaAuth): Middleware {
  const auth = options instanceof JanuaAuth ? options : createAuth(options);
  return middleware(async (request, response) => {
    const get = (name: string) => request.headers[name.toLowerCase()]?.toString() ?? null;
    // The host has no meaning. A target such as `*` or `http://…` is no path.
    const url = `http://localhost/${request.originalUrl.replace(/^\//, '')}`;
    const head = { method: request.method, url, headers: { get } };
    const route = await auth.handle(head, { clientAddress: request.ip });
    if (route) return route;
    request.visitor = await auth.authenticate(head, { clientAddress: request.ip });
    addHeaders(request.visitor.headers, response);
    return undefined;
  });
}

/** Admits signed-in users. With a permission, it admits the users and access keys that have it. */
export function requireAuth(permission?: string): Middleware {
  return middleware(async ({ visitor }) => {
    if (!visitor) throw new Error('requireAuth needs app.use(januaMiddleware()) before it');
    return visitor.guard(permission);
  });
}

/** Sends the response of a step, or continues if there is none. */
function middleware(step: (request: ExpressRequest, response: ExpressResponse) => Promise<Response | undefined>) {
  const run: Middleware = (request, response, next) => {
    const send = async (result: Response | undefined) => {
      if (!result) return next();
      response.statusCode = result.status;
      copyHeaders(result.headers, response);
      response.end(await result.text());
    };
    step(request, response).then(send).catch(next);
  };
  return run;
}

function copyHeaders(headers: Headers, response: ExpressResponse): void {
  for (const [name, value] of headers) {
    if (name === 'set-cookie' || name === 'vary') response.append(name, value);
    else response.setHeader(name, value);
  }
}

/**
 * Adds the headers of a visitor. The cookies follow when the response starts, because a guard may change them. They
 * restore `Cache-Control`, because a handler may have allowed shared caches.
 */
function addHeaders(headers: Headers, response: ExpressResponse): void {
  const caching = headers.get('Cache-Control');
  if (!caching) return;
  response.setHeader('Cache-Control', caching);
  response.append('Vary', 'Cookie');
  const writeHead = response.writeHead.bind(response);
  response.writeHead = (...parameters) => {
    for (const cookie of headers.getSetCookie()) {
      response.append('Set-Cookie', cookie);
      response.setHeader('Cache-Control', caching);
    }
    return writeHead(...parameters);
  };
}
