/** The external systems that fail and the problems of the cluster, for the overview and for their own pages. */

import { Notice, status, time } from '../components/index.js';
import { allows, fill, html, link, request, t, useQuery } from '../lib/index.js';

/** @typedef {Api.TenantFailure} Failure */

const clusterPage = () => allows('operator') && 'cluster';

/** @type {Record<string, { text: string, page: (failure: Failure) => string | false }>} */
const TYPES = {
  connection: {
    text: t('Single sign-on of {name} is failing.'),
    page: ({ organizationId }) => `organizations/${organizationId}/single-sign-on`,
  },
  provider: { text: t('The provider {name} is failing.'), page: () => 'sign-in/providers' },
  directory: { text: t('Directory sync of {name} is failing.'), page: ({ id }) => `organizations/${id}/directory` },
  ldap: { text: t('The LDAP directory {name} is failing.'), page: ({ id }) => `ldap/${id}` },
  mail: {
    text: t('The mail server is failing. Users are not receiving emails.'),
    page: ({ id }) => (id === 'cluster' && allows('operator') ? 'email/outbox' : 'email/delivery'),
  },
  sms: {
    text: t('The SMS webhook is failing. Users are not receiving text messages.'),
    page: () => 'sign-in/registration',
  },
  hook: { text: t('The {name} hook is failing.'), page: () => allows('admin') && 'hooks' },
  webhook: { text: t('A webhook of {name} is failing.'), page: ({ id }) => `webhooks/${id}` },
  application: { text: t('Every user can enter {name}.'), page: ({ id }) => `applications/${id}/access` },
  rate_limit: { text: t('Logins from {name} are refused by a rate limit.'), page: () => false },
  certificate: { text: t('The certificate {name} needs attention.'), page: clusterPage },
  backup: { text: t('The backups need attention.'), page: ({ at }) => (at ? 'backups' : 'cluster') },
  node: { text: t('A node needs attention.'), page: clusterPage },
  disk: { text: t('A disk is full.'), page: clusterPage },
  paused: { text: t('Webhooks, emails and backups are paused.'), page: clusterPage },
  public_url: { text: t('Links in emails are wrong.'), page: clusterPage },
  quota: { text: t('A storage quota is exceeded.'), page: clusterPage },
  cluster: { text: t('The cluster needs attention.'), page: clusterPage },
};

/**
 * Loads the failures of a type. The result is undefined while they are unknown.
 * @param {string} type
 * @param {{ pollMs?: number }} [options]
 */
export function useFailures(type, options) {
  return useQuery(request('GET /tenant/failures', {}), options).data?.failures.filter(
    (failure) => failure.type === type,
  );
}

/** @type {(failures: Failure[] | undefined, options?: { hasLinks?: boolean }) => Markup} */
export function failureNotices(failures, { hasLinks } = {}) {
  return failures?.map((failure) => {
    const { type, name, cause, at } = failure;
    const page = hasLinks && TYPES[type]?.page(failure);
    const action = page && html`<a class="button plain small" href=${link(page)}>${t('Details')}</a>`;
    return html`
      <${Notice} tone="bad" action=${action}>
        <p><strong>${fill(TYPES[type]?.text ?? type, { name })}</strong></p>
        <p>${cause}${at && [' · ', time(at)]}</p>
      <//>`;
  });
}

/**
 * The status of an enabled system. It is green only if the failures are known.
 * @param {Failure[] | undefined} failures
 * @param {string} id
 */
export function enabledStatus(failures, id) {
  if (failures?.some((failure) => failure.id === id)) return status('bad', t('Failing'));
  return status(failures ? 'good' : 'neutral', t('Enabled'));
}
