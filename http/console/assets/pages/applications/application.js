/** One OpenID client: credentials, settings and the users who have authorized it. */

import { actionButton, rowActions } from '../../components/action.js';
import { CopyField, Secret } from '../../components/copy.js';
import { subject, tags, time } from '../../components/display.js';
import { Icon } from '../../components/icon.js';
import { Card, Page, tabs } from '../../components/layout.js';
import { loaded } from '../../components/states.js';
import { PAGE_SIZE, table } from '../../components/table.js';
import { action } from '../../lib/actions.js';
import { request } from '../../lib/api.js';
import { html } from '../../lib/html.js';
import { t } from '../../lib/i18n.js';
import { useQuery } from '../../lib/query.js';
import { link } from '../../lib/router.js';
import { clientStatus, issuerOf } from './list.js';
import { presetOf } from './presets.js';
import { Settings } from './settings.js';

/** @typedef {{ client: import('./list.js').Client, tenant: Tenant, params: PageProps['params'] }} TabProps */

const TABS = [
  { name: 'credentials', label: t('Credentials'), component: Credentials },
  { name: 'settings', label: t('Settings'), component: Settings },
  { name: 'grants', label: t('Grants'), component: Grants },
];

/** @param {PageProps} props */
export function Application({ tenant, id, tab, params }) {
  const query = useQuery(request('GET /clients/{clientId}', { path: { clientId: id } }));
  const shown = query.data;
  const href = (/** @type {string} */ tab) => link(`applications/${id}/${tab}`);
  return html`
    <${Page}
      title=${shown?.name ?? t('Application')}
      lead=${shown && html`<div class="actions">${presetOf(shown).label}${clientStatus(shown)}</div>`}
      picture=${shown && html`<span class="tile large"><${Icon} name=${presetOf(shown).icon} /></span>`}
      parent=${{ href: link('applications'), label: t('Applications') }}
    >
      ${loaded(query, (client) => tabs(TABS, { selected: tab, href, props: { client, tenant, params } }))}
    <//>`;
}

/** @param {TabProps} props */
function Credentials({ client, tenant }) {
  const issuer = issuerOf(tenant);
  const hasSecret = client.authMethod.startsWith('client_secret');
  const rotate = action({
    operation: 'POST /clients/{clientId}/rotate-secret',
    path: { clientId: client.id },
    role: 'admin',
    label: t('Rotate secret'),
    icon: 'refresh',
    description: t('Creates a new secret. The current one stays valid for 24 hours.'),
    result: ({ secret }) => html`<${Secret} label=${t('Client secret')} value=${secret} />`,
  });
  const description = hasSecret
    ? t('The secret was shown once. If it is lost, rotate it.')
    : t('This application has no secret.');
  return html`
    <${Card} title=${t('Credentials')} description=${description} actions=${hasSecret && actionButton(rotate)}>
      <div class="stack">
        <${CopyField} label=${t('Issuer')} value=${issuer} />
        <${CopyField} label=${t('Client ID')} value=${client.id} />
      </div>
    <//>
    <${Card} title=${t('Endpoints')} description=${t('Most libraries find them by the issuer.')}>
      <div class="stack">
        <${CopyField} label=${t('Discovery document')} value="${issuer}/.well-known/openid-configuration" />
        <${CopyField} label=${t('Authorization endpoint')} value="${issuer}/oauth/authorize" />
        <${CopyField} label=${t('Token endpoint')} value="${issuer}/oauth/token" />
        <${CopyField} label=${t('Userinfo endpoint')} value="${issuer}/oauth/userinfo" />
        <${CopyField} label=${t('Public keys')} value="${issuer}/oauth/jwks" />
      </div>
    <//>`;
}

/** @param {TabProps} props */
function Grants({ client, params: { cursor } }) {
  const query = useQuery(
    request('GET /clients/{clientId}/grants', { path: { clientId: client.id }, query: { cursor, limit: PAGE_SIZE } }),
  );
  /** @param {Api.Grant} grant */
  const revoke = ({ id: grantId, userId = '' }) =>
    action({
      operation: 'DELETE /users/{userId}/grants/{grantId}',
      path: { userId, grantId },
      role: 'admin',
      label: t('Revoke'),
      title: t('Revoke grant'),
      isDestructive: true,
      description: t('Ends all tokens of this user for {name}, and forgets the consent.', { name: client.name }),
      success: t('Grant revoked.'),
    });
  return html`
    <${Card}>
      ${table({
        query,
        rows: query.data?.grants,
        columns: [
          {
            label: t('User'),
            cell: ({ userId = '', userEmail }) => subject({ name: userEmail ?? userId, href: link(`users/${userId}`) }),
          },
          { label: t('Scopes'), cell: (grant) => tags(grant.scopes, 4) },
          { label: t('Granted'), cell: (grant) => time(grant.createdAt) },
          { label: t('Last use'), cell: (grant) => time(grant.lastUsedAt) },
          { label: t('Actions'), isActions: true, cell: (grant) => rowActions(revoke(grant)) },
        ],
        empty: { icon: 'users', text: t('Nobody has signed in to this application yet.') },
      })}
    <//>`;
}
