/** Loads data for components. There is no cache: a page shows only responses of the server. */

import { useLayoutEffect, useState } from 'preact/hooks';

import { forgetVersion, send } from './api.js';
import { checkHealth, outage } from './health.js';
import { signIn } from './session.js';
import { Store } from './store.js';

const SLOW_MS = 200;
const STALLED_MS = 10_000;

/** Time of the last response with data. */
export const loadedAt = new Store(0);

/** @type {Set<(isQuiet: boolean) => Promise<void>>} */
const reloads = new Set();

/** Loads all data on the screen again. */
export async function refresh() {
  await Promise.all([...reloads].map((reload) => reload(false)));
}

/** Does the same before a form is saved. A failure shows nothing, because the request of the form will report it. */
export async function refreshQuietly() {
  await Promise.all([...reloads].map((reload) => reload(true)));
}

outage.subscribe(() => {
  if (!outage.value) refresh();
});

/**
 * Sends a request, and again whenever it changes. Data stays after a failed reload.
 * @template Result
 * @param {ApiRequest<Result> | undefined} request nothing is loaded without one
 * @param {{ pollMs?: number, allOf?: string }} [options] `allOf` names a list, of which all pages are loaded
 * @returns {Query<Result>}
 */
export function useQuery(request, { pollMs, allOf } = {}) {
  const [state, setState] = useState(/** @type {Query<Result>} */ ({}));
  useLayoutEffect(
    () => request && watch(request, { pollMs, allOf }, setState),
    [JSON.stringify(request), pollMs, allOf],
  );
  return request ? { ...state, request } : {};
}

/**
 * Reports each state of a request. Returns the function that stops this.
 * @template Result
 * @param {ApiRequest<Result>} request
 * @param {{ pollMs?: number, allOf?: string }} options
 * @param {(state: Query<Result>) => void} report
 */
function watch(request, { pollMs, allOf }, report) {
  /** @type {Result | undefined} */
  let data;
  let latestAttempt = 0;
  let timers = [setTimeout(report, SLOW_MS, { wait: 'slow' }), setTimeout(report, STALLED_MS, { wait: 'stalled' })];

  /** @param {boolean} isPoll */
  async function read(isPoll) {
    let data = /** @type {Values} */ (await send(request, { isPoll }));
    while (allOf && data.nextCursor) {
      const path = `${request.path}&cursor=${encodeURIComponent(data.nextCursor)}`;
      const page = /** @type {Values} */ (await send({ ...request, path }, { isPoll }));
      data = { ...page, [allOf]: [...data[allOf], ...page[allOf]] };
    }
    return /** @type {Result} */ (data);
  }

  /** @param {boolean} isPoll */
  async function load(isPoll, isQuiet = false) {
    const attempt = ++latestAttempt;
    /** @type {Query<Result>} */
    const outcome = await read(isPoll).then(
      (data) => ({ data }),
      (error) => ({ error }),
    );
    if (attempt !== latestAttempt) return;
    timers.forEach(clearTimeout);
    timers = pollMs ? [setTimeout(poll, pollMs)] : [];

    if (outcome.error && data && isQuiet) return;
    if (outcome.error?.status === 401) return signIn();
    if (outcome.error?.status === 503) checkHealth();
    if (!outcome.error) loadedAt.set(Date.now());
    data = outcome.data ?? data;
    report({ data, error: outcome.error });
  }

  function poll() {
    if (document.hidden || outage.value) timers = [setTimeout(poll, pollMs)];
    else load(true);
  }

  const reload = (/** @type {boolean} */ isQuiet) => load(true, isQuiet);
  reloads.add(reload);
  load(false);
  return () => {
    latestAttempt += 1;
    timers.forEach(clearTimeout);
    reloads.delete(reload);
    forgetVersion(request);
  };
}
