/** The error with which `visitor.guard` stops a handler. The middleware sends its response. */
export class GuardRejection extends Error {
  override readonly name = 'GuardRejection';
  /** The response that rejects the request. Without the middleware, send it yourself. */
  readonly response: Response;
  /** Status of that response. */
  readonly status: number;
  /**
   * The same rejection in the form of `redirect()`, `unauthorized()` and `forbidden()` of Next.js. Its pages, route
   * handlers and actions run outside the middleware, and would otherwise respond with 500.
   * @internal
   */
  readonly digest?: string;

  /** @internal */
  constructor(response: Response) {
    const { status, headers } = response;
    super(`A guard has rejected the request with status ${status}`);
    // The middleware needs the body, even if the application has read this one.
    this.response = response.clone();
    this.status = status;
    if (status === 303) this.digest = `NEXT_REDIRECT;replace;${headers.get('Location')};303;`;
    if (status === 401 || status === 403) this.digest = `NEXT_HTTP_ERROR_FALLBACK;${status}`;
  }

  /**
   * Hono responds to an error that has this method, instead of logging it.
   * @internal
   */
  getResponse(): Response {
    return this.response;
  }
}

export const UNUSED_GUARD = 'Put requireAuth(…) before the handler, or write await request.visitor.guard(…) inside it';

/** The response that rejects a request, or `undefined` for an admitted one. */
export type Verdict = Promise<Response | undefined>;

/**
 * The calls of `visitor.guard` in one request.
 *
 * Invariant: the middleware sends the handler's response only after each guard has admitted the visitor. A missing
 * `await`, or a `catch` for other errors, therefore opens no route.
 */
export class Guards {
  /** The verdicts that are pending, or have not admitted the visitor. */
  readonly #open = new Set<Verdict>();
  /** The guards that the request has created, but has not run. */
  readonly #unused = new Set<object>();
  #isEnforced = false;
  #onFirstGuard?: () => void;

  /** True if a middleware waits for the verdicts. */
  get isEnforced(): boolean {
    return this.#isEnforced;
  }

  get haveAdmitted(): boolean {
    return this.#open.size === 0 && this.#unused.size === 0;
  }

  /** Declares that the caller sends `rejection()` in place of the handler's response. */
  enforce(onFirstGuard?: () => void): void {
    this.#isEnforced = true;
    this.#onFirstGuard = onFirstGuard;
  }

  add(verdict: Verdict): void {
    this.#open.add(verdict);
    // A failed verdict stays, so `rejection` throws its error.
    verdict.then((rejection) => rejection || this.#open.delete(verdict)).catch(() => {});
    this.#notify();
  }

  /** Declares a guard that must run before the response. Call the result when it does. */
  expect(): () => void {
    const guard = {};
    this.#unused.add(guard);
    this.#notify();
    return () => this.#unused.delete(guard);
  }

  /** Waits for the guards, and returns the response of the first one that rejects the request. */
  async rejection(): Verdict {
    for (const verdict of this.#open) {
      const rejection = await verdict;
      if (rejection) return rejection;
    }
    if (this.#unused.size > 0) throw new TypeError(UNUSED_GUARD);
    return undefined;
  }

  #notify(): void {
    this.#onFirstGuard?.();
    this.#onFirstGuard = undefined;
  }
}
