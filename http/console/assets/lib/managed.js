/** Resources and settings that a configuration file manages. Pages need no code for them. */

import { t } from './i18n.js';
import { route } from './router.js';

/** @type {Map<string, Values>} `managedBy` of each loaded resource, by tenant and path. */
const marks = new Map();

/**
 * Stores the marks of a response: of a resource, or of the items of a list.
 * @type {(resource: string, data: Values) => void}
 */
export function storeMarks(resource, data) {
  const [path = ''] = resource.split('?');
  marks.set(path, data.managedBy);
  for (const item of Object.values(data).filter(Array.isArray).flat()) {
    const key = `${path}/${path.endsWith('/tenant/roles') ? item.key : (item?.point ?? item?.id)}`;
    if (item?.managedBy) marks.set(key, item.managedBy);
    else marks.delete(key);
  }
}

/** @type {(path: string) => Values} */
export const markOf = (path) => marks.get(route.value.tenant + decodeURIComponent(path));

/** @type {(source: unknown) => string | undefined} */
export const managedReason = (source) =>
  typeof source === 'string' ? t('Managed by {source}. Change it in the configuration file.', { source }) : undefined;

/**
 * Returns the reason if a file manages a setting, a part of it, or a setting that contains it.
 * @param {string} name such as `settings.login.mfa`
 */
export function settingObstacle(name) {
  const all = Object.entries(markOf('/tenant') ?? {});
  return managedReason(all.find(([path]) => `${path}.`.startsWith(`${name}.`) || name.startsWith(`${path}.`))?.[1]);
}
