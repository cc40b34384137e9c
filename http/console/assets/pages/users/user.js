/** One user, and the actions on the account. The top of the page answers "why can this person not sign in?". */

import { useEffect, useRef, useState } from 'preact/hooks';

import {
  actionButton,
  actionCard,
  Avatar,
  Card,
  facts,
  FormCard,
  Id,
  loaded,
  logoOf,
  Notice,
  Page,
  Pending,
  Secret,
  sessionColumns,
  subject,
  table,
  time,
} from '../../components/index.js';
import {
  action,
  deviceName,
  fill,
  fullName,
  html,
  link,
  loginName,
  plural,
  providerName,
  request,
  t,
  useQuery,
} from '../../lib/index.js';
import { UserKeys } from '../access-keys.js';
import { eventTable } from '../audit/events.js';
import { MailProgress } from '../email/last-mail.js';
import { roleName } from '../organizations/roles.js';
import { diagnosis } from './diagnosis.js';
import { exportUser } from './export.js';
import { impersonate } from './impersonation.js';
import { REQUIRED_ACTIONS, userStatus } from './list.js';

/**
 * @typedef {Output<'GET /users/{userId}/overview'>} Account
 * @typedef {ReturnType<typeof userActions>} UserActions
 */

/** @type {Column<Account['organizations'][number]>[]} */
const ORGANIZATION_COLUMNS = [
  {
    label: t('Organization'),
    cell: ({ id, name, slug, logo }) => subject({ name, detail: slug, logo, href: link(`organizations/${id}`) }),
  },
  { label: t('Role'), cell: ({ userRoles }) => userRoles?.map((role) => roleName(role)).join(', ') },
];

/** @param {PageProps} props */
export function User(props) {
  return html`<${props.tab === 'access-keys' ? UserKeys : Overview} ...${props} />`;
}

/** @param {PageProps} props */
function Overview({ id, tenant }) {
  const query = useQuery(request('GET /users/{userId}/overview', { path: { userId: id } }));
  const check = useQuery(request('GET /users/{userId}/login-check', { path: { userId: id } }));
  const parent = { href: link('users'), label: t('Users') };
  if (!query.data) return html`<${Page} title=${t('User')} parent=${parent}><${Pending} query=${query} /><//>`;

  const { user, mfa, passkeys, sessions, organizations } = query.data;
  // The sessions of applications end with that of their browser, and share its row.
  const logins = sessions.filter(({ browserSessionId }) => !sessions.some(({ id }) => id === browserSessionId));
  const actions = userActions({ ...user, sessionCount: logins.length }, tenant.settings);
  const name = fullName(user) || loginName(user);
  const picture = html`<${Avatar} name=${name} url=${user?.avatar} kind="large" />`;
  const lead = html`<div class="actions">${name !== loginName(user) && loginName(user)}${userStatus(user)}</div>`;
  const endSessions = sessions.length > 0 && actionButton(actions.endSessions, 'plain small');
  /** @type {[string, Markup][]} */
  const formerId = user.formerId ? [[t('ID before the import'), html`<${Id} value=${user.formerId} />`]] : [];
  const passwordLinks =
    Boolean(user.email) &&
    !user.ldapConnectionId &&
    [actions.sendWelcome, actions.createPasswordLink].map((one) => actionButton(one, 'plain small'));
  const hasFactor = mfa.totp.enabled || passkeys.length > 0;
  const resetFactors = hasFactor && actionButton(actions.resetSecondFactor, 'plain small');
  const hasLink = user.email ? mailKinds(user, tenant.settings).length > 0 : !user.ldapConnectionId;
  return html`
    <${Page} title=${name} lead=${lead} picture=${picture} parent=${parent} actions=${hasLink && actionButton(user.email ? actions.sendMail : actions.createPasswordLink)}>
      <${Pending} query=${query} />
      ${loaded(check, ({ blockers }) => query.data && diagnosis(blockers, query.data, actions))}
      ${user.ldapConnectionId && directoryNotice(user.ldapConnectionId)}
      <${Card}>
        ${facts([
          [t('User ID'), html`<${Id} value=${user.id} />`],
          ...formerId,
          [t('Signed up'), time(user.createdAt)],
          [t('Last activity'), time(user.lastActiveAt)],
          [t('Groups'), html`<a href=${link('groups', { user: id })}>${t('View groups')}</a>`],
          [t('Access keys'), html`<a href=${link(`users/${id}/access-keys`)}>${t('View keys')}</a>`],
        ])}
      <//>
      <${FormCard} action=${actions.edit} />
      <${FormCard} action=${actions.editMetadata} />
      <${Card} title=${t('Login methods')} actions=${[passwordLinks, resetFactors]}><ul class="list">${loginMethods(query.data, actions)}</ul><//>
      <${FormCard} action=${actions.editRequiredActions} />
      <${Card} title=${t('Sessions')} actions=${endSessions}>
        ${table({
          query: { data: query.data },
          rows: logins,
          columns: sessionColumns(actions.endSession),
          empty: { icon: 'monitor', text: t('The user is not signed in anywhere.') },
        })}
      <//>
      <${Card} title=${t('Organizations')}>
        ${table({
          query: { data: query.data },
          rows: organizations,
          columns: ORGANIZATION_COLUMNS,
          empty: { icon: 'building', text: t('The user belongs to no organization.') },
        })}
      <//>
      <${LatestEvents} userId=${id} email=${user.email} />
      ${user.status === 'active' && actionCard(t('Impersonation'), [impersonate(tenant, user)])}
      ${actionCard(t('Personal data'), [exportUser(id)])}
      ${actionCard(t('Danger zone'), [user.status !== 'suspended' && actions.suspend, actions.reset, actions.remove])}
    <//>`;
}

/**
 * Loads the events once they are near the window. The top of the page needs the requests that a page may begin with.
 * The address also finds those without a user, such as its invitations and undelivered emails.
 * @param {{ userId: string, email: string | null }} props
 */
function LatestEvents({ userId, email }) {
  const element = useRef(/** @type {HTMLElement | null} */ (null));
  const [isNear, setNear] = useState(false);
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => entries.some((one) => one.isIntersecting) && setNear(true), {
      rootMargin: '300px',
    });
    if (element.current) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  const body = { ...(email ? { email } : { userId }), limit: 8 };
  const events = useQuery(isNear ? request('POST /audit/events', { body }) : undefined);
  const all = html`<a class="button plain small" href=${link('audit', email ? { email } : { user: userId })}>${t('View all')}</a>`;
  return html`
    <div ref=${element}>
      <${Card} title=${t('Latest events')} actions=${all}>${isNear && eventTable(events, { cursor: false })}<//>
    </div>`;
}

/** @param {string} id */
function directoryNotice(id) {
  const open = html`<a class="button plain small" href=${link(`ldap/${id}`)}>${t('View directory')}</a>`;
  return html`<${Notice} tone="neutral" action=${open}>${t('An LDAP directory manages the names and the password of this user.')}<//>`;
}

/**
 * @param {Account} account
 * @param {UserActions} actions
 */
function loginMethods({ user, mfa, passkeys, identities }, actions) {
  /** @type {(icon: IconName, name: string, detail: Markup, action: Action | false) => Markup} */
  const method = (icon, name, detail, action) =>
    html`<li><div class="grow">${subject({ icon, name, detail })}</div>${action && actionButton(action, 'plain small')}</li>`;
  const lastUse = (/** @type {string | null} */ at) =>
    at ? fill(t('Last used {time}'), { time: time(at) }) : t('Never used');
  const codes = plural(mfa.backupCodesRemaining, '{count} backup code left', '{count} backup codes left');
  return [
    user.ldapConnectionId
      ? method('server', 'LDAP', t('The directory verifies the password.'), false)
      : method(
          'lock',
          t('Password'),
          user.passwordMigration ? t('At the former server') : user.hasPassword ? t('Set') : t('Not set'),
          actions.setPassword,
        ),
    method('phone', t('Authenticator app'), mfa.totp.enabled ? codes : t('Not set'), false),
    passkeys.map((passkey) =>
      method('key', `${t('Passkey')}: ${passkey.name}`, lastUse(passkey.lastUsedAt), actions.removePasskey(passkey)),
    ),
    identities.map((identity) =>
      method(
        logoOf(identity.provider, 'globe'),
        providerName(identity.provider),
        [identity.email ?? identity.subject, ' · ', lastUse(identity.lastUsedAt)],
        actions.removeIdentity(identity),
      ),
    ),
  ];
}

/**
 * @param {Api.ManagedUser} user
 * @param {Tenant['settings']} settings
 */
function userActions(user, settings) {
  const kinds = mailKinds(user, settings);
  const path = { userId: user.id };
  const endsSessions = plural(user.sessionCount, 'Ends {count} session.', 'Ends {count} sessions.');
  // A dialog covers the page, whose heading may have scrolled away.
  const naming = (/** @type {string} */ label) => ({ label, title: `${label}: ${loginName(user)}` });
  const overview = request('GET /users/{userId}/overview', { path });
  const followMail = () =>
    html`<${MailProgress} email=${user.email} request=${overview} select=${(/** @type {Account} */ { lastMail }) => lastMail} />`;
  /** @type {(change: 'delete' | 'suspend' | 'reset' | 'reset_mfa') => Action['preview']} */
  const preview = (change) => () => request('GET /users/{userId}/preview', { path, query: { change } });
  return {
    edit: action({
      operation: 'PATCH /users/{userId}',
      path,
      role: 'admin',
      label: t('Save'),
      title: t('Profile'),
      current: user,
      fields: [
        { name: 'firstName', label: t('First name'), isHalf: true },
        { name: 'lastName', label: t('Last name'), isHalf: true },
        {
          name: 'username',
          label: t('Username'),
          isHalf: true,
          hint: t('Applications may rely on it to identify the user.'),
        },
        { name: 'locale', label: t('Email language'), placeholder: 'en', isHalf: true },
        {
          name: 'email',
          label: t('Email address'),
          type: 'email',
          isHalf: true,
          hint:
            user.pendingEmail &&
            t('The user is changing it to {email}. Another address ends that change.', { email: user.pendingEmail }),
        },
        { name: 'phoneNumber', label: t('Phone number'), isHalf: true },
        { name: 'avatar', label: t('Picture URL'), type: 'url', isHalf: true },
        { name: 'externalId', label: t('External ID'), isHalf: true },
        {
          name: 'emailVerified',
          label: t('Email address is verified'),
          type: 'checkbox',
          isShown: ({ email }) => Boolean(email),
        },
        {
          name: 'phoneVerified',
          label: t('Phone number is verified'),
          type: 'checkbox',
          isShown: ({ phoneNumber }) => Boolean(phoneNumber),
        },
      ],
      success: t('Profile saved.'),
    }),
    editMetadata: action({
      operation: 'PATCH /users/{userId}',
      path,
      role: 'admin',
      label: t('Save'),
      title: t('Metadata'),
      current: user,
      fields: [
        {
          name: 'metadata',
          label: t('User metadata'),
          type: 'json',
          isHalf: true,
          hint: t('The user can read and change it.'),
        },
        {
          name: 'appMetadata',
          label: t('Application metadata'),
          type: 'json',
          isHalf: true,
          hint: t('Only your servers can change it.'),
        },
      ],
      success: t('Metadata saved.'),
    }),
    editRequiredActions: action({
      operation: 'PATCH /users/{userId}',
      path,
      role: 'admin',
      label: t('Save'),
      title: t('Required actions'),
      current: user,
      fields: [
        {
          name: 'requiredActions',
          label: t('At the next login, the user must'),
          type: 'checks',
          choices: REQUIRED_ACTIONS.filter(({ value }) => value !== 'set_password' || !user.ldapConnectionId),
        },
      ],
      success: t('Required actions saved.'),
    }),
    sendWelcome: action({
      operation: 'POST /users/{userId}/welcome',
      path,
      role: 'admin',
      label: t('Send welcome email'),
      description: t(
        'The email contains a link to set a password. The link expires in seven days, and replaces any earlier one.',
      ),
      obstacle: user.status === 'suspended' ? t('A suspended user receives no emails.') : undefined,
      result: followMail,
    }),
    setPassword: action({
      operation: 'PATCH /users/{userId}',
      path,
      role: 'admin',
      ...naming(t('Set password')),
      description: endsSessions,
      fields: [
        { name: 'password', label: t('New password'), type: 'password', account: loginName(user), isRequired: true },
      ],
      success: t('Password saved.'),
    }),
    sendMail: action({
      operation: 'POST /users/{userId}/mails',
      path,
      role: 'support',
      label: t('Send email'),
      icon: 'mail',
      description: t('The link goes to {email}. You do not see it.', { email: loginName(user) }),
      obstacle: user.status === 'suspended' ? t('A suspended user receives no emails.') : undefined,
      initial: { kind: kinds[0]?.value },
      fields: [{ name: 'kind', label: t('Kind of email'), type: 'radios', choices: kinds }],
      result: followMail,
    }),
    createPasswordLink: action({
      operation: 'POST /users/{userId}/password-link',
      path,
      role: 'admin',
      ...naming(t('Create password link')),
      icon: 'link',
      description: t('Whoever has the link can set the password once. Earlier links stop working.'),
      result: ({ url, expiresAt }) => html`
        <${Secret} label=${t('Password link')} value=${url} />
        <p class="hint">${fill(t('The link expires {time}.'), { time: time(expiresAt) })}</p>`,
    }),
    unlock: action({
      operation: 'POST /users/{userId}/unlock',
      path,
      role: 'support',
      label: t('Unlock'),
      description: t('Clears the failed attempts, so that the user can sign in immediately.'),
      success: t('Account unlocked.'),
    }),
    reactivate: action({
      operation: 'POST /users/{userId}/reactivate',
      path,
      role: 'support',
      label: t('Reactivate'),
      description: t('The user can sign in again.'),
      success: t('User reactivated.'),
    }),
    resetSecondFactor: action({
      operation: 'DELETE /users/{userId}/mfa',
      path,
      role: 'support',
      ...naming(t('Reset second factor')),
      isDestructive: true,
      description: `${t('Removes the app, backup codes and all passkeys, and emails the user.')} ${endsSessions}`,
      preview: preview('reset_mfa'),
      success: t('Second factor removed.'),
    }),
    endSessions: action({
      operation: 'DELETE /users/{userId}/sessions',
      path,
      role: 'support',
      ...naming(t('End all sessions')),
      isDestructive: true,
      description: endsSessions,
      success: ({ revokedCount }) => plural(revokedCount, 'Ended {count} session.', 'Ended {count} sessions.'),
    }),
    suspend: action({
      operation: 'POST /users/{userId}/suspend',
      path,
      role: 'support',
      ...naming(t('Suspend user')),
      isDestructive: true,
      description: `${t('Blocks every login until you reactivate the user.')} ${endsSessions}`,
      preview: preview('suspend'),
      success: t('User suspended.'),
    }),
    reset: action({
      operation: 'POST /users/{userId}/reset',
      path,
      role: 'admin',
      label: t('Reset account'),
      isDestructive: true,
      description: [
        t('Removes the password, passkeys, authenticator app and linked providers.'),
        t('Revokes all sessions and grants, and the access keys, invitations and tokens that the user has created.'),
        t('Disables the webhooks and SSO connections that the user has set up.'),
        user.email
          ? t('Memberships remain. The user receives an email, and gets back in through {email}.', {
              email: user.email,
            })
          : t('Memberships remain. The user needs a password link to get back in.'),
      ].join(' '),
      obstacle: user.ldapConnectionId ? t('Change this in the LDAP directory.') : undefined,
      confirmation: fullName(user) || loginName(user),
      preview: preview('reset'),
      success: t('Account reset.'),
    }),
    remove: action({
      operation: 'DELETE /users/{userId}',
      path,
      role: 'admin',
      label: t('Delete user'),
      isDestructive: true,
      description: `${t('Permanently erases the account and its personal data.')} ${endsSessions}`,
      confirmation: fullName(user) || loginName(user),
      preview: preview('delete'),
      success: t('Deleted {name}.', { name: loginName(user) }),
      next: () => link('users'),
    }),
    ...credentialActions(user.id),
  };
}

/** @param {string} userId */
function credentialActions(userId) {
  return {
    /** @param {Api.Session} session */
    endSession: ({ id, userAgent }) =>
      action({
        operation: 'DELETE /users/{userId}/sessions/{sessionId}',
        path: { userId, sessionId: id },
        role: 'support',
        label: t('End session'),
        isDestructive: true,
        description: t('Signs out {device}.', { device: deviceName(userAgent) }),
        success: t('Session ended.'),
      }),
    /** @param {Api.Passkey} passkey */
    removePasskey: ({ id, name }) =>
      action({
        operation: 'DELETE /users/{userId}/passkeys/{credentialId}',
        path: { userId, credentialId: id },
        role: 'support',
        label: t('Remove'),
        title: t('Remove passkey'),
        isDestructive: true,
        description: t('The user can no longer sign in with {name}.', { name }),
        success: t('Removed {name}.', { name }),
      }),
    /** @param {Api.LinkedIdentity} identity */
    removeIdentity: ({ provider }) =>
      action({
        operation: 'DELETE /users/{userId}/identities/{provider}',
        path: { userId, provider },
        role: 'support',
        label: t('Remove'),
        title: t('Remove provider'),
        isDestructive: true,
        description: t('The user can no longer sign in with {name}.', { name: providerName(provider) }),
        success: t('Removed {name}.', { name: providerName(provider) }),
      }),
  };
}

/**
 * Returns the kinds of email that the tenant's settings allow for a user.
 * @type {(user: Api.ManagedUser, settings: Tenant['settings']) => Choice[]}
 */
function mailKinds({ emailVerified, ldapConnectionId }, { login, passwords }) {
  const methods = ldapConnectionId ? [] : login.methods;
  const hasReset = methods.includes('password') && passwords.reset;
  const hasMagicLink = methods.includes('magicLink');
  return [
    !emailVerified && { value: 'verification', label: t('Verification'), hint: t('Confirms the email address.') },
    hasReset && {
      value: 'password_reset',
      label: t('Password reset'),
      hint: t('Lets the user choose a new password.'),
    },
    hasMagicLink && { value: 'magic_link', label: t('Magic link'), hint: t('Signs the user in once.') },
  ].filter((kind) => kind !== false);
}
