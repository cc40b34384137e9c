/** The signed-in administrator, the roles, and the way to the sign-in page. The server enforces all roles itself. */

import { request, send } from './api.js';
import { saveDrafts } from './drafts.js';
import { checkHealth, outage } from './health.js';
import { t } from './i18n.js';
import { leaveTo } from './leaving.js';
import { route } from './router.js';

/** @type {AdminRole[]} Each role includes those before it. */
const RANKS = ['viewer', 'support', 'admin', 'operator'];

/** @type {Record<AdminRole, string>} */
export const ROLE_NAMES = {
  viewer: t('Viewer'),
  support: t('Support'),
  admin: t('Administrator'),
  operator: t('Operator'),
};

export const session = { administrator: /** @type {Administrator | undefined} */ (undefined) };

/**
 * Returns the highest role of an administrator in the selected tenant.
 * @param {Administrator | undefined} administrator
 */
export function roleOf(administrator) {
  const grants = administrator?.grants.filter(({ tenantId }) => !tenantId || tenantId === route.value.tenant);
  return RANKS.findLast((role) => grants?.some((grant) => grant.role === role));
}

/** @param {AdminRole} role */
export function allows(role) {
  return RANKS.indexOf(roleOf(session.administrator) ?? 'viewer') >= RANKS.indexOf(role);
}

/** @param {AdminRole} role */
export function requiresRole(role) {
  return t('Requires the role {role}.', { role: ROLE_NAMES[role] });
}

/** Returns the tenant that opens after a login. */
export function homeTenant() {
  return session.administrator?.grants[0]?.tenantId ?? 'default';
}

/**
 * Returns the address of a sign-in page that returns to this page.
 * @param {'sign-in' | 'passkey'} page
 */
export function returningLink(page) {
  return location.hash ? `${page}?${new URLSearchParams({ return: location.hash })}` : page;
}

/** Opens the sign-in page, and keeps the input of all forms. Without a quorum, the banner appears instead. */
export async function signIn() {
  await checkHealth();
  if (outage.value) return;
  saveDrafts(session.administrator?.id);
  leaveTo(returningLink('sign-in'));
}

export async function signOut() {
  await send(request('DELETE /admin/me/session', {})).catch((error) => {
    if (error.status !== 401) throw error;
  });
  sessionStorage.clear();
  leaveTo('sign-in');
}
