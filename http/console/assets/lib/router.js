/**
 * Addresses of pages: `#/TENANT/PAGE/ID/TAB?PARAMS`.
 *
 * Decision: the route is in the fragment. The document's path never changes, so relative addresses work behind any
 * proxy and base path.
 */

import { mayLeave } from './leaving.js';
import { Store } from './store.js';

/** @typedef {Record<string, string | undefined>} Params */

/** Parameters whose change keeps the forms of a page. */
const VIEW_PARAMS = { field: '', preview: '', proxy: '', scheme: '' };

export const route = new Store(readAddress());

addEventListener('hashchange', (event) => {
  if (mayOpen(location.hash)) return route.set(readAddress());
  // Other listeners would close the dialog.
  event.stopImmediatePropagation();
  history.pushState(null, '', event.oldURL);
});

/** @param {string} address */
function mayOpen(address) {
  const [current, next] = [route.value, readAddress(address)].map(
    ({ path, params }) => path + queryOf({ ...params, ...VIEW_PARAMS }),
  );
  return current === next || mayLeave();
}

function readAddress(address = location.hash) {
  const [path = '', query] = address.slice(2).split('?');
  // Ids need no encoding. Other characters could change the path of a request or a header.
  const [tenant = '', page = '', id = '', tab = ''] = path.split('/').map((part) => part.replace(/[^\w-]/g, '_'));
  /** @type {Params} */
  const params = Object.fromEntries(new URLSearchParams(query));
  return { path, tenant, page: page || 'overview', id, tab, params };
}

/** @param {Params} params */
function queryOf(params) {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(params)) if (value) query.set(name, value);
  return query.size ? `?${query}` : '';
}

/**
 * Returns the address of a page of the selected tenant.
 * @param {string} path such as `users/usr_1/sessions`
 * @param {Params} [params]
 */
export function link(path, params = {}) {
  return `#/${route.value.tenant}/${path}${queryOf(params)}`;
}

/** @param {string} tenant */
export function tenantLink(tenant, page = 'overview') {
  return `#/${tenant}/${page}`;
}

/**
 * Returns the address of this page with changed parameters. An empty value removes a parameter.
 * @param {Params} changes
 */
export function linkWith(changes) {
  return `#/${route.value.path}${queryOf({ ...route.value.params, ...changes })}`;
}

/**
 * @param {string} address
 * @param {{ replace?: boolean, isForced?: boolean }} [options] `isForced` discards unsaved input without a question
 */
export function navigate(address, { replace = false, isForced = false } = {}) {
  if (isForced || mayOpen(address)) history[replace ? 'replaceState' : 'pushState'](null, '', address);
  route.set(readAddress());
}

/**
 * Changes the filters of a list, and returns to its first page.
 * @param {Params} changes
 */
export function setFilters(changes, { replace = false } = {}) {
  navigate(linkWith({ ...changes, cursor: '', row: '' }), { replace });
}
