/** The time of the server, from the `Date` of its responses. The clock of a device can be wrong by any amount. */
export class ServerClock {
  readonly #request: () => Promise<unknown>;
  #last?: { server: number; wall: number; monotonic: number };
  #requesting?: Promise<unknown>;

  /** @param request Sends a request whose response reaches `observe`. */
  constructor(request: () => Promise<unknown>) {
    this.#request = request;
  }

  observe({ headers }: Response): void {
    const date = Date.parse(headers.get('Date') ?? '');
    // A response from a cache has an old date. A date has whole seconds, so the time can be one second later.
    if (date && headers.get('Cache-Control')?.includes('no-store')) {
      this.#last = { server: date + 1000, wall: Date.now(), monotonic: performance.now() };
    }
  }

  /** Returns Unix milliseconds. Until the server has responded once, it returns the time of the device. */
  async now(): Promise<number> {
    if (!this.#last) await (this.#requesting ??= this.#request().catch(() => {}));
    if (!this.#last) return Date.now();
    // The wall clock can be set back, and the monotonic clock stops while the device sleeps.
    const { server, wall, monotonic } = this.#last;
    return server + Math.max(Date.now() - wall, performance.now() - monotonic);
  }
}
