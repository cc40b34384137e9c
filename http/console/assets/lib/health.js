/** Detects a lost quorum. The request needs neither a login nor a quorum. */

import { request, send } from './api.js';
import { formatList } from './format.js';
import { t } from './i18n.js';
import { Store } from './store.js';

export const RECOVERY_GUIDE = 'docs/operations/recovery.html#recovery-from-a-lost-quorum';

const INTERVAL_MS = 2000;
const TIMEOUT_MS = 5000;

/**
 * `unreachable` has the names of the missing nodes. It is absent if this node does not respond either.
 * @typedef {{ unreachable?: string[] }} Outage
 */

export const outage = new Store(/** @type {Outage | undefined} */ (undefined));

export async function checkHealth() {
  let found = await findOutage();
  // One lost request must not disable the console.
  if (found && !found.unreachable) found = await findOutage();
  if (JSON.stringify(found) !== JSON.stringify(outage.value)) outage.set(found);
}

/** @returns {Promise<Outage | undefined>} */
async function findOutage() {
  try {
    const options = { isPoll: true, signal: AbortSignal.timeout(TIMEOUT_MS) };
    // The listener may hide that operation. The console's own path has the fields that are read here.
    const view = request('GET /health/cluster', {});
    view.path = `/console${view.path}`;
    const { nodes, shardsWithoutQuorum } = await send(view, options);
    if (shardsWithoutQuorum.length === 0) return undefined;
    return { unreachable: nodes.filter((node) => !node.reachable).map((node) => node.name) };
  } catch (error) {
    // A proxy that hides the endpoint must not disable the console.
    const { status } = /** @type {import('./api.js').ApiError} */ (error);
    return status >= 400 && status < 500 ? undefined : {};
  }
}

export function watchHealth() {
  setTimeout(async () => {
    if (!document.hidden) await checkHealth();
    watchHealth();
  }, INTERVAL_MS);
}

/** @param {Outage} outage */
export function describeOutage({ unreachable }) {
  if (!unreachable) return t('The server does not respond.');
  if (unreachable.length === 0) return t('The cluster has no quorum.');
  return t('The cluster has no quorum. Unreachable: {nodes}.', { nodes: formatList(unreachable) });
}
