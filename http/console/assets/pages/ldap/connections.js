/** LDAP: the connections of the tenant, and one connection with its test. */

import {
  actionButton,
  Card,
  ExternalLink,
  Id,
  loaded,
  Notice,
  Page,
  status,
  subject,
  table,
  tabs,
} from '../../components/index.js';
import { action, html, link, request, t, useQuery } from '../../lib/index.js';
import { enabledStatus, failureNotices, useFailures } from '../failures.js';
import { signInUrl } from '../overview/overview.js';
import { Runs } from './runs.js';
import { createConnection, PRESETS, Settings, toggleConnection } from './settings.js';

/** @type {(failures: Api.TenantFailure[] | undefined) => Column<Api.LdapConnection>[]} */
const columns = (failures) => [
  {
    label: t('Directory'),
    cell: ({ id, name, urls }) => subject({ icon: 'server', name, detail: urls.join(', '), href: link(`ldap/${id}`) }),
  },
  {
    label: t('Status'),
    cell: ({ id, enabled }) => (enabled ? enabledStatus(failures, id) : status('neutral', t('Disabled'))),
  },
  { label: t('Type'), cell: ({ preset }) => PRESETS[preset]?.label },
];

const EXAMPLE = {
  name: 'Corp',
  preset: 'activeDirectory',
  urls: ['ldaps://dc1.corp.example'],
  bindDn: 'janua@corp.example',
  bindPassword: '…',
  users: { baseDn: 'dc=corp,dc=example' },
};

export function LdapConnections() {
  const query = useQuery(request('GET /ldap-connections', { query: {} }));
  const failures = useFailures('ldap');
  const lead = t('Let people sign in with their account in Active Directory, OpenLDAP or FreeIPA.');
  return html`
    <${Page} title="LDAP" lead=${lead} actions=${actionButton(createConnection, 'primary')}>
      <${Card}>
        ${table({
          query,
          rows: query.data?.connections,
          columns: columns(failures),
          empty: { icon: 'server', text: t('No directory is connected.'), action: createConnection, example: EXAMPLE },
        })}
      <//>
    <//>`;
}

/** @typedef {{ connection: Api.LdapConnection, params: PageProps['params'] }} TabProps */

const TABS = [
  { name: 'runs', label: t('Runs'), component: Runs },
  { name: 'settings', label: t('Settings'), component: Settings },
];

/** @param {PageProps} props */
export function LdapConnection({ tenant, id, tab, params }) {
  const query = useQuery(request('GET /ldap-connections/{ldapId}', { path: { ldapId: id } }));
  const failures = useFailures('ldap')?.filter((failure) => failure.id === id);
  const href = (/** @type {string} */ tab) => link(`ldap/${id}/${tab}`);
  const open = html`<${ExternalLink} href=${signInUrl(tenant)}>${t('Open sign-in page')}<//>`;
  return html`
    <${Page}
      title=${query.data?.name ?? t('Directory')}
      lead=${html`<${Id} value=${id} />`}
      parent=${{ href: link('ldap'), label: 'LDAP' }}
      actions=${query.data && [open, actionButton(testLogin(id), 'primary')]}
    >
      ${failureNotices(failures)}
      ${loaded(query, (connection) => [
        !connection.enabled &&
          html`
            <${Notice} tone="warn" action=${actionButton(toggleConnection(connection), 'plain small')}>
              ${t('This connection is disabled. Its users cannot sign in.')}
            <//>`,
        tabs(TABS, { selected: tab, href, props: { connection, params } }),
      ])}
    <//>`;
}

/** @type {Record<string, string>} */
const STEPS = {
  connect: t('Connection'),
  bind: t('Authentication'),
  search: t('User'),
  attributes: t('Attributes'),
  groups: t('Groups'),
};

/** @param {string} ldapId */
function testLogin(ldapId) {
  return action({
    operation: 'POST /ldap-connections/{ldapId}/test',
    path: { ldapId },
    role: 'admin',
    label: t('Test login'),
    description: t('Tries each step with a user of the directory. A wrong password counts as a failed login.'),
    fields: [
      { name: 'username', label: t('Username'), isRequired: true, isHalf: true },
      { name: 'password', label: t('Password'), type: 'password', isRequired: true, isHalf: true },
    ],
    result: ({ steps }) => html`
      <ul class="list">
        ${steps.map(
          ({ name, ok, message }) => html`
            <li>
              <div class="grow"><p class="name">${STEPS[name] ?? name}</p><p class=${ok ? 'hint' : ''}>${message}</p></div>
              ${ok ? status('good', t('Succeeded')) : status('bad', t('Failed'))}
            </li>`,
        )}
      </ul>`,
  });
}
