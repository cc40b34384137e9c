import { randomKey } from './base64.js';
import { ServerClock } from './clock.js';
import { JanuaError, readError, unexpectedResponse } from './errors.js';
import { assertName } from './permissions.js';
import { solve } from './proof.js';
import { Deadline, sleep } from './timing.js';

/** Longest time that a request waits before it is repeated. */
const MAX_DELAY = 30_000;

/** The same for a call for which a visitor waits. Two such delays outlast a leader election. */
const MAX_VISITOR_DELAY = 1000;

/** Milliseconds for the rest of a visitor's call after a timeout. One node may use all, to await a leader election. */
const FAILOVER_TIME = 1500;

/** Maximum number of proofs of work for one request. */
const MAX_PROOFS = 2;

/** Runs a call for a visitor of the middleware, and may limit the wait for it. */
export type Supervisor = <T>(send: () => Promise<T>) => Promise<T>;

/** Options of all requests of a client. */
export interface TransportOptions {
  /** Address of the server, or addresses of several nodes. A request that fails at one node continues at the next. */
  baseUrl: string | string[];
  /** Publishable key `jpk_…` or secret key `jsk_…`. It names the tenant. */
  apiKey?: string;
  /** Tenant of `auth.pageUrl`, and of requests without an API key. They need it if the tenant is not `default`. */
  tenantId?: string;
  /** Organization in which requests about roles, webhooks, events and the audit log act. */
  organizationId?: string;
  /** Maximum number of repetitions after a failed connection, a rate limit or an unavailable server; 4 by default. */
  maxRetries?: number;
  /** With `false`, a request fails at a rate limit instead of waiting. */
  retriesRateLimit?: boolean;
  /** Time limit of one attempt in milliseconds; 30 seconds by default. */
  timeout?: number;
  /** Replacement for the global `fetch`. */
  fetch?: typeof fetch;
  /** @internal */
  supervisor?: Supervisor;
}

/** Options of one request. */
export interface CallOptions extends Partial<Pick<TransportOptions, 'organizationId' | 'maxRetries' | 'timeout'>> {
  /** Cancels the request. */
  signal?: AbortSignal;
  /** Further headers. */
  headers?: Record<string, string>;
  /** Key under which the server executes a `POST` request only once; random by default. */
  idempotencyKey?: string;
  /** @internal */
  supervisor?: Supervisor;
}

/** A request before it is sent. */
export interface OutgoingRequest {
  method: string;
  /** Path and query. */
  path: string;
  token?: string;
  body?: unknown;
}

/** Sends requests, and repeats those that have failed for a temporary reason. */
export class Transport {
  readonly clock = new ServerClock(() =>
    this.send({ method: 'GET', path: '/health/live' }, (response) => response.text(), { maxRetries: 0, timeout: 3000 }),
  );
  readonly #options: TransportOptions;
  readonly #baseUrls: string[];
  /** Index of the node that receives the requests. */
  #node = 0;

  constructor(options: TransportOptions) {
    assertName([options.baseUrl].flat()[0], 'baseUrl');
    this.#options = options;
    this.#baseUrls = [options.baseUrl].flat().map((url) => url.replace(/\/+$/, ''));
  }

  /** Address of the node that receives the requests. */
  get baseUrl(): string {
    return this.#baseUrls[this.#node]!;
  }

  /** Addresses of all nodes, from the one that receives the requests. */
  get baseUrls(): string[] {
    return [...this.#baseUrls.slice(this.#node), ...this.#baseUrls.slice(0, this.#node)];
  }

  get hasApiKey(): boolean {
    return Boolean(this.#options.apiKey);
  }

  get tenantId(): string | undefined {
    return this.#options.tenantId;
  }

  /** Sends a request, and reads the response with `read`. */
  async send<T>(
    request: OutgoingRequest,
    read: (response: Response) => Promise<T>,
    call: CallOptions = {},
  ): Promise<T> {
    const options = { ...this.#options, ...call };
    // Without the header, the request would act in another organization, or in the whole tenant.
    if ('organizationId' in options) assertName(options.organizationId, 'organizationId');
    const send = () => this.#repeat(request, read, options);
    return options.supervisor ? options.supervisor(send) : send();
  }

  async #repeat<T>(
    request: OutgoingRequest,
    read: (response: Response) => Promise<T>,
    options: TransportOptions & CallOptions,
  ): Promise<T> {
    const init = { method: request.method, headers: headersOf(request, options), body: encode(request.body) };
    let wasInterrupted = false;
    let proofs = 0;
    const deadline = performance.now() + (options.timeout ?? Infinity);
    let timeout: JanuaError | undefined;
    let failoverEnd: number | undefined;
    for (let attempt = 0; ; attempt++) {
      const node = this.#node;
      try {
        return await this.#attempt(request.path, init, read, options);
      } catch (cause) {
        options.signal?.throwIfAborted();
        const error = toError(cause);
        // An earlier attempt has deleted the resource, but its response was lost.
        if (wasInterrupted && request.method === 'DELETE' && error.status === 404) return undefined as T;

        const proof = error.challenge && proofs++ < MAX_PROOFS && (await solve(error.challenge, options.signal));
        if (proof) {
          init.headers.set('X-Janua-Proof', proof);
          attempt--;
          continue;
        }

        // A visitor waits for each node at most once.
        if (options.supervisor && isTimeout(error)) timeout = error;
        const hasUntriedNode = attempt + 1 < this.#baseUrls.length;
        if (timeout && !hasUntriedNode) throw error.status > 0 && error.status < 500 ? error : timeout;

        let delay = error.retryAfter ? error.retryAfter * 1000 : 250 * 2 ** attempt * (0.5 + Math.random());
        if (options.supervisor) {
          delay = Math.min(delay, MAX_VISITOR_DELAY);
          if (!hasUntriedNode && performance.now() + delay >= deadline) throw error;
        }
        if (attempt >= (options.maxRetries ?? 4) || !isTemporary(error) || delay > MAX_DELAY) throw error;

        if (error.status === 429) {
          if (options.retriesRateLimit === false) throw error;
          await sleep(delay, options.signal);
          continue;
        }
        wasInterrupted = true;
        // Another request may have changed the node already.
        if (node === this.#node) this.#node = (node + 1) % this.#baseUrls.length;
        if (!hasUntriedNode) await sleep(delay, options.signal);
        // A stream has no time limit.
        if (timeout && options.timeout !== Infinity) {
          failoverEnd ??= performance.now() + FAILOVER_TIME;
          const rest = Math.ceil(failoverEnd - performance.now());
          if (rest <= 0) throw timeout;
          options = { ...options, timeout: Math.min(options.timeout ?? rest, rest) };
        }
      }
    }
  }

  async #attempt<T>(
    path: string,
    init: RequestInit,
    read: (response: Response) => Promise<T>,
    { signal, timeout = 30_000, fetch = globalThis.fetch }: TransportOptions & CallOptions,
  ): Promise<T> {
    // A response that arrives in parts has no time limit.
    const deadline = timeout === Infinity ? undefined : new Deadline(timeout, signal);
    try {
      // A redirect would send keys, passwords and refresh tokens to another server.
      const redirect = 'manual';
      const response = await fetch(this.baseUrl + path, { ...init, redirect, signal: deadline?.signal ?? signal });
      if (response.status >= 400) throw await readError(response);
      if (!response.ok || /html/i.test(response.headers.get('Content-Type') ?? '')) {
        response.body?.cancel().catch(() => {});
        throw unexpectedResponse(response);
      }
      this.clock.observe(response);
      return await read(response);
    } catch (cause) {
      throw deadline?.signal.aborted ? new DOMException(`No response in ${timeout} ms`, 'TimeoutError') : cause;
    } finally {
      deadline?.clear();
    }
  }
}

function headersOf({ method, token, body }: OutgoingRequest, options: TransportOptions & CallOptions): Headers {
  const headers = new Headers(options.headers);
  const set = (name: string, value?: string) => value && !headers.has(name) && headers.set(name, value);
  set('Authorization', token && `Bearer ${token}`);
  // Beside a token, a secret key only selects the tenant. Otherwise each user would have the rights of the key.
  set(token && options.apiKey?.startsWith('jsk_') ? 'X-Janua-Application-Key' : 'X-API-Key', options.apiKey);
  set('X-Tenant-ID', options.tenantId);
  set('X-Organization-ID', options.organizationId);
  if (body) set('Content-Type', typeof body === 'string' ? 'application/x-ndjson' : 'application/json');
  if (method === 'POST') set('Idempotency-Key', options.idempotencyKey ?? randomKey());
  return headers;
}

/** Encodes a body as JSON. A text already has one JSON object on each line. */
function encode(body: unknown): string | undefined {
  return typeof body === 'string' ? body : JSON.stringify(body);
}

function toError(cause: unknown): JanuaError {
  if (cause instanceof JanuaError) return cause;
  return new JanuaError('The server does not respond', { code: 'connection_failed', cause });
}

/** True if a request has exceeded its own time limit, or that of a proxy. */
export function isTimeout(error: unknown): boolean {
  return error instanceof JanuaError && (error.status === 504 || Object(error.cause).name === 'TimeoutError');
}

/** True if the same request can succeed later. The server executes it once, even if an earlier response was lost. */
function isTemporary({ code, status }: JanuaError): boolean {
  return code === 'connection_failed' || [408, 429, 502, 503, 504].includes(status);
}
