/** Administrators: accounts and their roles. A form changes the role in the selected tenant and keeps the others. */

import { useId } from 'preact/hooks';

import {
  actionButton,
  Card,
  Empty,
  GuardedButton,
  listFilter,
  Page,
  passkeyColumns,
  rowActions,
  Secret,
  sessionColumns,
  status,
  subject,
  table,
  tabs,
  tags,
  time,
  useList,
} from '../../components/index.js';
import {
  action,
  allows,
  applyScheme,
  deviceName,
  fill,
  html,
  link,
  preference,
  request,
  requiresRole,
  returningLink,
  ROLE_NAMES,
  roleOf,
  setPreference,
  t,
  useQuery,
} from '../../lib/index.js';
import { MailProgress } from '../email/last-mail.js';

/** @type {Record<string, string>} */
const METHODS = { passkey: t('Passkey'), password: t('Password'), totp: t('Authenticator app') };

/** @type {(Choice & { value: AdminRole })[]} */
const ROLES = [
  { value: 'viewer', label: ROLE_NAMES.viewer, hint: t('Can view everything in this tenant.') },
  { value: 'support', label: ROLE_NAMES.support, hint: t('Can also help users who cannot sign in.') },
  { value: 'admin', label: ROLE_NAMES.admin, hint: t('Can change everything in this tenant.') },
  { value: 'operator', label: ROLE_NAMES.operator, hint: t('Can manage all tenants and the cluster.') },
];

const TABS = [
  { name: 'team', label: t('Team'), component: Team },
  { name: 'account', label: t('Your account'), component: Account },
];

/** @param {PageProps} props */
export function Administrators(props) {
  const selected = props.id || (allows('admin') ? 'team' : 'account');
  const actions = selected === 'team' && actionButton(invite(props.tenant), 'primary');
  return html`
    <${Page} title=${t('Administrators')} lead=${t('The people who can use this console.')} actions=${actions}>
      ${tabs(TABS, { selected, href: (tab) => link(`administrators/${tab}`), props })}
    <//>`;
}

/** @param {PageProps} props */
function Team({ tenant }) {
  const isAllowed = allows('admin');
  /** @type {{ query: Query<object>, rows: Administrator[] | undefined }} */
  const list = useList('administrators', ['name', 'email'], (query) =>
    isAllowed ? request('GET /admin/administrators', { query }) : undefined,
  );
  const hasOthers = list.rows?.some(({ grants }) => grants.some(({ tenantId }) => tenantId && tenantId !== tenant.id));
  const others = useQuery(hasOthers ? request('GET /admin/tenants', { query: { limit: 100 } }) : undefined);
  if (!isAllowed) return html`<${Card}><${Empty} icon="lock" text=${requiresRole('admin')} /><//>`;

  const tenants = [tenant, ...(others.data?.tenants ?? [])];
  /** @param {Administrator['grants'][number]} grant */
  const describe = ({ role, tenantId }) =>
    tenantId
      ? `${ROLE_NAMES[role]} · ${tenants.find(({ id }) => id === tenantId)?.name ?? tenantId}`
      : ROLE_NAMES[role];
  return html`
    ${listFilter()}
    <${Card}>
      ${table({
        ...list,
        columns: [
          { label: t('Administrator'), cell: ({ name, email }) => subject({ name, detail: email }) },
          { label: t('Roles'), cell: ({ grants }) => tags(grants.map(describe)) },
          {
            label: t('Login methods'),
            cell: (account) =>
              account.status === 'invited'
                ? invitedStatus(account)
                : tags(account.methods.map((method) => METHODS[method] ?? method)),
          },
          { label: t('Last login'), cell: (account) => time(account.lastLoginAt) },
          { label: t('Actions'), isActions: true, cell: (account) => administratorActions(account, tenant) },
        ],
        empty: { icon: 'shield', text: t('This tenant has no administrators of its own.'), action: invite(tenant) },
      })}
    <//>`;
}

/** @type {(tenant: Tenant) => Field<'local.role'>} */
const roleField = ({ name }) => ({
  name: 'local.role',
  label: t('Role in {name}', { name }),
  type: 'radios',
  choices: ROLES.filter(({ value }) => allows(value)),
});

/** @type {(role: AdminRole, tenant: Tenant) => Administrator['grants'][number]} */
const grant = (role, tenant) => ({ role, tenantId: role === 'operator' ? null : tenant.id });

/** @param {{ url: string, expiresAt: string }} link */
function showLink({ url, expiresAt }) {
  return html`
    <${Secret} label=${t('Setup link')} value=${url} />
    <p class="hint">${fill(t('The link expires {time}.'), { time: time(expiresAt) })}</p>`;
}

/** @param {Administrator} account */
function invitedStatus({ lastMail }) {
  return lastMail?.status === 'failed' ? status('bad', t('Not delivered')) : status('warn', t('Invited'));
}

/**
 * Follows the email of an invitation. An operator also receives its link.
 * @param {Output<'POST /admin/administrators'>} invited
 */
function showInvitation({ email, link }) {
  const own = request('GET /admin/administrators', { query: { email } });
  const select = (/** @type {Output<'GET /admin/administrators'>} */ page) => page.administrators[0]?.lastMail;
  return html`${link && showLink(link)}<${MailProgress} email=${email} request=${own} select=${select} />`;
}

/** @param {{ tenantId: string, type: string, id: string }[]} remaining */
function showRemaining(remaining) {
  return html`
    <p>${t('This administrator’s invitations and setup links were revoked. The following still work, so rotate or review them:')}</p>
    <ul>
      ${remaining.map(({ tenantId, type, id }) => html`<li>${tenantId}: <code>${type} ${id}</code></li>`)}
    </ul>`;
}

/** @param {Tenant} tenant */
function invite(tenant) {
  return action({
    operation: 'POST /admin/administrators',
    role: 'admin',
    label: t('Invite administrator'),
    icon: 'plus',
    initial: { local: { role: 'viewer' } },
    fields: [
      { name: 'name', label: t('Name'), isRequired: true, isHalf: true },
      { name: 'email', label: t('Email address'), type: 'email', isRequired: true, isHalf: true },
      roleField(tenant),
    ],
    body: ({ name, email, local }) => ({
      name,
      email,
      grants: [grant(local?.role ?? 'viewer', tenant)],
      keepRoles: true,
    }),
    result: (account) =>
      account.status === 'invited'
        ? showInvitation(account)
        : html`<p>${t('{name} already has an account, and now has this role too.', { name: account.email })}</p>`,
  });
}

/**
 * @param {Administrator} account
 * @param {Tenant} tenant
 */
function administratorActions(account, tenant) {
  const { id, name } = account;
  const elsewhere = account.grants.filter(({ tenantId }) => tenantId && tenantId !== tenant.id);
  return rowActions(
    account.status === 'invited' &&
      action({
        operation: 'POST /admin/administrators/{administratorId}/invitation',
        path: { administratorId: id },
        role: 'admin',
        label: t('Resend'),
        description: t('Sends a new link to {email}.', { email: account.email }),
        result: showInvitation,
      }),
    action({
      operation: 'PATCH /admin/administrators/{administratorId}',
      path: { administratorId: id },
      etag: account.etag,
      role: 'admin',
      label: t('Change role'),
      description: account.email,
      current: { local: { role: roleOf(account) } },
      fields: [roleField(tenant)],
      body: ({ local }) => ({ grants: local ? [...elsewhere, grant(local.role, tenant)] : account.grants }),
      success: t('Changed the role of {name}.', { name }),
    }),
    action({
      operation: 'POST /admin/administrators/{administratorId}/link',
      path: { administratorId: id },
      role: 'operator',
      label: t('Recovery link'),
      submitLabel: t('Create link'),
      description: t(
        'Using the link replaces all login methods of {name} and ends all sessions. Earlier links stop working.',
        { name },
      ),
      result: showLink,
    }),
    action({
      operation: 'DELETE /admin/administrators/{administratorId}',
      path: { administratorId: id },
      role: 'admin',
      label: t('Remove'),
      title: t('Remove administrator'),
      isDestructive: true,
      description: t('{name} loses all listed roles at once.', { name }),
      result: ({ remaining }) => remaining.length > 0 && showRemaining(remaining),
      success: t('Removed {name}.', { name }),
    }),
  );
}

const LANGUAGES = { '': t('Automatic'), en: 'English', es: 'Español' };
const SCHEMES = { '': t('Automatic'), light: t('Light'), dark: t('Dark') };

const PASSKEY_COLUMNS = passkeyColumns(({ id, name }) =>
  action({
    operation: 'DELETE /admin/me/passkeys/{credentialId}',
    path: { credentialId: id },
    role: 'viewer',
    label: t('Remove'),
    title: t('Remove passkey'),
    isDestructive: true,
    description: t('You can no longer sign in with {name}.', { name }),
    success: t('Removed {name}.', { name }),
  }),
);

const SESSION_COLUMNS = sessionColumns(({ id, userAgent }) =>
  action({
    operation: 'DELETE /admin/me/sessions/{sessionId}',
    path: { sessionId: id },
    role: 'viewer',
    label: t('End session'),
    isDestructive: true,
    description: t('Signs out {device}.', { device: deviceName(userAgent) }),
    success: t('Session ended.'),
  }),
);

function Account() {
  const passkeys = useQuery(request('GET /admin/me/passkeys', {}));
  const sessions = useQuery(request('GET /admin/me/sessions', {}));
  const add = html`
    <${GuardedButton}
      action=${{ role: 'viewer', label: t('Add passkey'), icon: 'plus' }}
      kind="primary"
      onClick=${() => location.assign(returningLink('passkey'))}
    />`;
  return html`
    <${Card} title=${t('Passkeys')} description=${t('A second passkey keeps you from being locked out.')} actions=${add}>
      ${table({
        query: passkeys,
        rows: passkeys.data?.passkeys,
        columns: PASSKEY_COLUMNS,
        empty: { icon: 'key', text: t('You have no passkey.') },
      })}
    <//>
    <${Card} title=${t('Sessions')}>
      ${table({
        query: sessions,
        rows: sessions.data?.sessions,
        columns: SESSION_COLUMNS,
        empty: { icon: 'monitor', text: t('You have no session.') },
      })}
    <//>
    <${Card} title=${t('Preferences')} description=${t('They apply to this browser.')}>
      <div class="fields">
        <${Preference} name="language" label=${t('Language')} choices=${LANGUAGES} apply=${() => location.reload()} />
        <${Preference} name="scheme" label=${t('Appearance')} choices=${SCHEMES} apply=${applyScheme} />
      </div>
    <//>`;
}

/** @param {{ name: 'language' | 'scheme', label: string, choices: Record<string, string>, apply: () => void }} props */
function Preference({ name, label, choices, apply }) {
  const id = useId();
  /** @param {{ currentTarget: HTMLSelectElement }} event */
  function select({ currentTarget }) {
    setPreference(name, currentTarget.value);
    apply();
  }
  return html`
    <div class="field half">
      <label for=${id}>${label}</label>
      <select id=${id} value=${preference(name)} onChange=${select}>
        ${Object.entries(choices).map(([value, label]) => html`<option value=${value}>${label}</option>`)}
      </select>
    </div>`;
}
