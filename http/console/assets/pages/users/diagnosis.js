/** The answer to "why can this person not sign in?". The server finds the blockers; the console adds their remedies. */

import { useState } from 'preact/hooks';

import { actionButton, Card, Notice, Pending, time } from '../../components/index.js';
import { fill, html, link, request, t, useQuery } from '../../lib/index.js';
import { methodName } from '../audit/events.js';
import { mailNotice } from '../email/last-mail.js';
import { failureText } from '../organizations/single-sign-on.js';
import { approveUser } from './list.js';

/** @type {Record<string, string>} The page with the rule behind a code. */
const RULES = {
  login_method_disabled: 'sign-in/methods',
  mail_not_configured: 'email/delivery',
  provider_disabled: 'sign-in/providers',
  provider_failing: 'sign-in/providers',
};

/** @type {(page: string, label: string) => Markup} */
const open = (page, label) => html`<a class="button plain small" href=${link(page)}>${label}</a>`;

/** @param {string} organizationId */
const openConnection = (organizationId) => open(`organizations/${organizationId}/single-sign-on`, t('View connection'));

/**
 * The link to the page with the cause of a blocker.
 * @param {Api.LoginBlocker} blocker
 */
function openCause({ code, organizationId, connectionId, directory }) {
  if (organizationId && connectionId) return openConnection(organizationId);
  if (organizationId && directory) return open(`organizations/${organizationId}/directory`, t('View directory'));
  if (code === 'member_removed') return open(`organizations/${organizationId}`, t('View organization'));
  const page = organizationId ? `organizations/${organizationId}/settings` : RULES[code];
  return page && open(page, t('View rule'));
}

/**
 * Adds a warning to "Reactivate" if a directory has deactivated the account.
 * @type {(reactivate: Action, blockers: Api.LoginBlocker[]) => Action}
 */
function withWarning(reactivate, blockers) {
  const causes = blockers.filter(({ code, directory }) => code === 'account_suspended' && directory);
  if (causes.length === 0) return reactivate;
  const warning = t(
    'The person may have left, and the directory can deactivate them again. Ask its administrator first.',
  );
  return { ...reactivate, description: [...causes.map(({ message }) => `${message}.`), warning].join(' ') };
}

/**
 * @param {Api.LoginBlocker[]} blockers
 * @param {import('./user.js').Account} account
 * @param {import('./user.js').UserActions} actions
 */
export function diagnosis(blockers, account, actions) {
  const { user, organizations, codesLockedUntil, lastFailedLogin, lastConnectionFailure, lastMail } = account;
  /** @type {Record<string, Action>} */
  const remedies = {
    // A disabled LDAP connection has this code too.
    ...(user.status === 'suspended' && { account_suspended: withWarning(actions.reactivate, blockers) }),
    approval_required: approveUser(user),
    account_locked: actions.unlock,
    invalid_credentials: actions.sendMail,
    email_not_verified: actions.sendMail,
    link_paused: actions.sendMail,
    passkey_paused: actions.sendMail,
    mail_rejected: actions.createPasswordLink,
    ...(!user.email && !user.hasPassword && { login_method_disabled: actions.createPasswordLink }),
  };
  const findings = blockers.map((blocker) => {
    const { code, message, organizationId } = blocker;
    const remedy = remedies[code];
    const button = remedy ? actionButton(remedy, 'plain small') : openCause(blocker);
    const organization = organizations.find(({ id }) => id === organizationId)?.name;
    const until = code === 'account_locked' && (user.lockedUntil ?? codesLockedUntil);
    return html`
      <${Notice} tone="bad" action=${button}>
        <p class="blocker">${message}</p>
        <p class="hint">
          <code>${code}</code>${organization && ` · ${organization}`}
          ${until && [' · ', fill(t('The lock ends {time}.'), { time: time(until) })]}
        </p>
      <//>`;
  });

  const reason = lastFailedLogin?.reason?.replaceAll('_', ' ');
  const failure =
    lastFailedLogin &&
    fill(t('Last failed login: {time}, with {method}.'), {
      time: time(lastFailedLogin.at),
      method: `${methodName(lastFailedLogin.method)}${reason ? ` (${reason})` : ''}`,
    });
  // A user with a password has no blocker, but may be waiting for a reset.
  const lostMail = lastMail && ['retrying', 'failed'].includes(lastMail.status) && lastMail;
  const mail =
    lostMail && !blockers.some(({ code }) => code === 'mail_rejected') && mailNotice(lostMail, user.email ?? '');
  return html`
    <div class="ways">
      ${findings}${mail}
      ${user.status === 'active' && html`<${Refusals} user=${user} canSignIn=${findings.length === 0 && !mail} actions=${actions} />`}
      ${failure && html`<${Notice} tone="neutral">${failure}<//>`}
      ${lastConnectionFailure && !blockers.some(({ connectionId }) => connectionId) && connectionNotice(lastConnectionFailure)}
    </div>`;
}

/** @param {Api.FailedConnectionLogin} failure */
function connectionNotice({ organizationId, message, at }) {
  return html`
    <${Notice} tone="neutral" action=${openConnection(organizationId)}>
      <p>${fill(t('Last failed single sign-on in the organization: {time}.'), { time: time(at) })}</p>
      <p class="hint">${failureText(message)}</p>
    <//>`;
}

/**
 * The applications that would refuse a user, each with its reasons.
 * @param {{ user: Api.ManagedUser, canSignIn: boolean, actions: import('./user.js').UserActions }} props
 */
function Refusals({ user: { id: userId, email }, canSignIn, actions }) {
  const [checksAll, setChecksAll] = useState(false);
  const query = useQuery(request('GET /users/{userId}/applications', { path: { userId }, query: { limit: 100 } }), {
    allOf: checksAll ? 'applications' : undefined,
  });
  if (!query.data) return html`<${Pending} query=${query} />`;
  const { applications, hasMore } = query.data;
  const refusing = applications.filter(({ blockers }) => blockers.length > 0);
  if (refusing.length === 0 && !hasMore)
    return canSignIn && html`<${Notice} tone="good">${t('Nothing keeps this user from signing in.')}<//>`;

  /** @type {(id: string, code: string | undefined) => Markup} */
  function remedy(id, code) {
    if (code === 'email_not_verified' && email) return actionButton(actions.sendMail, 'plain small');
    const tab = code === 'access_denied' || code === 'mfa_required' ? 'access' : 'settings';
    return html`<a class="button plain small" href=${link(`applications/${id}/${tab}`)}>${t('View rule')}</a>`;
  }
  const checkAll = html`<button class="plain small" onClick=${() => setChecksAll(true)}>${t('Check all')}</button>`;
  return html`
    <${Card}
      title=${t('Applications that would refuse this user')}
      description=${hasMore && t('Only the first {count} applications were checked.', { count: applications.length })}
      actions=${hasMore && checkAll}
    >
      <ul class="list refusals" tabindex=${refusing.length > 3 ? 0 : null}>
        ${refusing.map(
          ({ id, name, blockers }) => html`
            <li key=${id}>
              <div class="grow">
                <a class="name" href=${link(`applications/${id}`)}>${name}</a>
                ${blockers.map(({ code, message }) => html`<p class="hint">${message} · <code>${code}</code></p>`)}
              </div>
              ${remedy(id, blockers[0]?.code)}
            </li>`,
        )}
      </ul>
    <//>`;
}
