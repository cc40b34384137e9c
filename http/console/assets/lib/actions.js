/** Actions: operations of the API with their forms. `types.d.ts` describes their members. */

import { request, send } from './api.js';
import { outage } from './health.js';
import { t } from './i18n.js';
import { managedReason, markOf, settingObstacle } from './managed.js';
import { route } from './router.js';
import { allows, requiresRole } from './session.js';
import { readForm } from './values.js';

/**
 * Declares an action. The type checker compares its fields and results with the operation.
 * @template {Operation} O
 * @param {Action<O>} declaration
 * @returns {Action}
 */
export function action(declaration) {
  return /** @type {Action} */ (declaration);
}

/**
 * Returns a text that identifies an action across loads of the page.
 * @param {Action} action
 */
export function actionId({ operation, path, label, title }) {
  return JSON.stringify([route.value.tenant, operation, path, title ?? label]);
}

/**
 * Returns the reason for which an action is disabled, if there is one.
 * @param {Pick<Action, 'role' | 'obstacle'> | Action} action
 */
export function obstacleOf(action) {
  const { role, obstacle } = action;
  if (!allows(role)) return requiresRole(role);
  if (outage.value) return t('Unavailable until the cluster recovers.');
  return obstacle || ('operation' in action ? managedObstacle(action) : undefined);
}

/**
 * Returns the reason if an action would change what a configuration file manages.
 * @param {Action} action
 */
function managedObstacle(action) {
  const { operation, body, fields, worksWhenManaged } = action;
  if (worksWhenManaged || !/^(PATCH|PUT|DELETE) /.test(operation)) return;
  if (operation !== 'PATCH /tenant')
    return managedReason(markOf(requestOf({ ...action, body: undefined, pathOf: undefined }, {}).path));
  // A setting that has a field disables only that field.
  const written = pathsIn(body?.(readForm(action, {}).submitted) ?? {});
  return written
    .filter((path) => !fields?.some(({ name }) => name === path))
    .map(settingObstacle)
    .find(Boolean);
}

/**
 * The settings that a patch changes. A new `smtpUrl` is the rotation of a secret, which always works.
 * @type {(patch: Values, prefix?: string) => string[]}
 */
const pathsIn = (patch, prefix = '') =>
  Object.entries(patch)
    .filter(([name, value]) => name !== 'smtpUrl' || !value)
    .flatMap(([name, value = {}]) =>
      value?.constructor === Object ? pathsIn(value, `${prefix}${name}.`) : prefix + name,
    );

/**
 * @param {Action} action
 * @param {Values} values
 */
export function requestOf({ operation, path, pathOf, query, queryOf, organization, etag, fields, body }, values) {
  return request(operation, {
    path: pathOf?.(values) ?? path,
    query: queryOf?.(values) ?? query,
    organization,
    etag,
    body: body ? body(values) : fields && values,
  });
}

/**
 * Sends the request of an action, and saves the response if it is a download.
 * @param {Action} action
 * @param {Values} values
 * @param {string} idempotencyKey
 */
export async function perform(action, values, idempotencyKey) {
  const result = await (action.run?.(values, idempotencyKey) ?? send(requestOf(action, values), { idempotencyKey }));
  if (action.download && result instanceof Blob) {
    const href = URL.createObjectURL(result);
    Object.assign(document.createElement('a'), { href, download: action.download }).click();
    setTimeout(URL.revokeObjectURL, 60_000, href);
  }
  return result;
}
