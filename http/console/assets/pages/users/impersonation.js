/** The action that starts a session as a user. */

import { CopyField } from '../../components/index.js';
import { action, html, request, t, useQuery } from '../../lib/index.js';
import { callbackOf } from '../applications/connect.js';

/**
 * Returns the places at which an impersonation can begin.
 * @param {Tenant['settings']} settings
 * @returns {Choice[]}
 */
function useTargets({ redirectUrls }) {
  const clients = useQuery(request('GET /clients', { query: { limit: 100 } }), { allOf: 'clients' }).data?.clients;
  const applications = (clients ?? [])
    .filter(({ sdk, enabled }) => sdk && enabled)
    .map(({ name, sdk, access }) => ({
      value: String(callbackOf({ sdk })),
      label: access.impersonation ? name : t('{name} (not allowed)', { name }),
      isDisabled: !access.impersonation,
    }));
  const others = redirectUrls.filter((url) => !applications.some(({ value }) => value === url));
  return [
    { value: '', label: t('Account page') },
    ...applications,
    ...others.map((url) => ({ value: url, label: url })),
  ];
}

/**
 * @param {Tenant} tenant
 * @param {Api.ManagedUser} user
 */
export function impersonate({ settings }, { id: userId }) {
  return action({
    operation: 'POST /users/{userId}/impersonations',
    path: { userId },
    role: 'admin',
    label: t('Impersonate'),
    submitLabel: t('Create link'),
    description: t('See your application as this user. The user and their organizations can see that you did so.'),
    obstacle: settings.impersonation.enabled ? undefined : t('Allow it under “MFA and protection” first.'),
    initial: { ttl: 1800, redirectUrl: '' },
    fields: [
      { name: 'reason', label: t('Reason'), hint: t('It stays in the audit log.'), isRequired: true },
      { name: 'ttl', label: t('Duration'), type: 'seconds', hint: t('At most one hour.') },
      {
        name: 'redirectUrl',
        label: t('Continue at'),
        type: 'select',
        useChoices: () => useTargets(settings),
        hint: t('An application must allow impersonation under “Access”.'),
      },
    ],
    body: ({ reason, ttl, redirectUrl }) => ({ reason, ttl, redirectUrl: redirectUrl || undefined }),
    result: ({ url }) => html`
      <${CopyField} label=${t('Link')} value=${url} />
      <p class="hint">${t('The link works once and expires in 60 seconds. Open it in a private window to stay signed in to the application as yourself.')}</p>
      <a class="button" href=${url} target="_blank" rel="noreferrer">${t('Open link')}</a>`,
  });
}
