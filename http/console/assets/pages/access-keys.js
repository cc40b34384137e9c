/** Access keys: a page below a user, and a tab of an organization. */

import { actionButton, Card, none, Page, rowActions, Secret, subject, table, tags, time } from '../components/index.js';
import { action, html, link, loginName, request, t, useQuery } from '../lib/index.js';
import { roleChoices, roleName, useRoles } from './organizations/roles.js';

/** @type {Column<Api.AccessKey>} */
const NAME = {
  label: t('Name'),
  cell: ({ name, prefix }) => subject({ icon: 'key', name, detail: html`<code>${prefix}…</code>` }),
};

/** @type {Column<Api.AccessKey>} */
const EXPIRES = { label: t('Expires'), cell: (key) => time(key.expiresAt) };

/** @param {Api.AccessKey} key */
function showKey({ name, key }) {
  return html`<${Secret} label=${name} value=${key} />`;
}

/** @param {string} name */
function revocation(name) {
  return {
    label: t('Revoke'),
    title: t('Revoke {name}', { name }),
    isDestructive: true,
    description: t('All requests with this key will fail immediately.'),
    success: t('Revoked {name}.', { name }),
  };
}

/** @param {string} orgId */
function useKeys(orgId) {
  const list = request('GET /organizations/{orgId}/access-keys', { path: { orgId }, query: { limit: 100 } });
  return useQuery(list, { allOf: 'accessKeys' });
}

/** @param {PageProps} props */
export function UserKeys({ id: userId }) {
  const user = useQuery(request('GET /users/{userId}', { path: { userId } })).data;
  const parent = { href: link(`users/${userId}`), label: user ? loginName(user) : t('User') };
  const query = useQuery(request('GET /users/{userId}/access-keys', { path: { userId }, query: { limit: 100 } }));
  /** @param {Api.AccessKey} key */
  const actions = ({ id: accessKeyId, name }) =>
    rowActions(
      action({
        operation: 'DELETE /users/{userId}/access-keys/{accessKeyId}',
        path: { userId, accessKeyId },
        role: 'admin',
        ...revocation(name),
      }),
    );
  return html`
    <${Page} title=${t('Access keys')} parent=${parent}>
      <${Card}>
        ${table({
          query,
          rows: query.data?.accessKeys,
          columns: [
            NAME,
            { label: t('Permissions'), cell: (key) => tags(key.permissions ?? [], 2) },
            EXPIRES,
            { label: t('Actions'), isActions: true, cell: actions },
          ],
          empty: { icon: 'key', text: t('There are no access keys.') },
        })}
      <//>
    <//>`;
}

/** @param {{ organization: Api.Organization, tenant: Tenant }} props */
export function OrganizationKeys({ organization: { id: orgId }, tenant }) {
  const query = useKeys(orgId);
  const roles = useRoles(orgId).data?.roles;
  const create = action({
    operation: 'POST /organizations/{orgId}/access-keys',
    path: { orgId },
    role: 'admin',
    label: t('Create access key'),
    icon: 'plus',
    description: t('Lets a service call your API for this organization. Its owners are notified by email.'),
    initial: { role: 'viewer' },
    fields: [
      { name: 'name', label: t('Name'), isRequired: true },
      { name: 'role', label: t('Role'), type: 'select', choices: roleChoices(roles), isHalf: true },
      { name: 'expiresAt', label: t('Expiry (optional)'), type: 'time', isHalf: true },
    ],
    result: showKey,
  });
  /** @param {Api.AccessKey} key */
  const actions = ({ id: accessKeyId, name }) =>
    rowActions(
      action({
        operation: 'POST /organizations/{orgId}/access-keys/{accessKeyId}/rotate',
        path: { orgId, accessKeyId },
        role: 'admin',
        label: t('Rotate'),
        title: t('Rotate {name}', { name }),
        description: t('Creates a new secret. The current one stops working at once.'),
        result: showKey,
      }),
      action({
        operation: 'DELETE /organizations/{orgId}/access-keys/{accessKeyId}',
        path: { orgId, accessKeyId },
        role: 'admin',
        ...revocation(name),
      }),
    );
  const setting = link('sign-in/tokens', { field: 'settings.accessKeys.enabled' });
  const next = tenant.settings.accessKeys.enabled
    ? actionButton(create, 'primary')
    : html`<a class="button plain" href=${setting}>${t('Allow access keys')}</a>`;
  return html`
    <${Card} title=${t('Access keys')} actions=${next}>
      ${table({
        query,
        rows: query.data?.accessKeys,
        columns: [
          NAME,
          { label: t('Role'), cell: (key) => roleName(key.role ?? '', roles) },
          {
            label: t('Issued by'),
            cell: ({ authorId }) =>
              authorId ? html`<a href=${link(`users/${authorId}`)}>${t('Member')}</a>` : none(t('Backend or console')),
          },
          EXPIRES,
          { label: t('Actions'), isActions: true, cell: actions },
        ],
        empty: { icon: 'key', text: t('There are no access keys.') },
      })}
    <//>`;
}
