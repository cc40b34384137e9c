/** The settings of an organization. */

import { actionCard, FormCard } from '../../components/index.js';
import { action, formatBytes, html, link, plural, t } from '../../lib/index.js';

/** @typedef {import('./organizations.js').TabProps} TabProps */

/** @type {Choice[]} */
export const FEATURES = [
  { value: 'sso', label: t('Single sign-on') },
  { value: 'scim', label: t('Directory sync') },
  { value: 'domains', label: t('Joining by domain') },
  { value: 'webhooks', label: t('Webhooks') },
];

/** @type {FieldOf<'PATCH /organizations/{orgId}'>[]} */
const PROFILE = [
  { name: 'name', label: t('Name'), isRequired: true, isHalf: true },
  { name: 'slug', label: t('Slug'), isRequired: true, isHalf: true },
  { name: 'logo', label: t('Logo URL'), type: 'url', isHalf: true },
  { name: 'externalId', label: t('External ID'), isHalf: true },
  { name: 'plan', label: t('Plan'), isHalf: true },
  { name: 'subscriptionStatus', label: t('Subscription status'), isHalf: true },
  { name: 'domain', label: t('Main domain'), placeholder: 'example.com', isHalf: true },
  {
    name: 'maxMembers',
    label: t('Maximum number of members'),
    type: 'number',
    placeholder: t('Unlimited'),
    isHalf: true,
  },
  { name: 'metadata', label: t('Metadata'), type: 'json' },
];

/** @type {FieldOf<'PATCH /organizations/{orgId}'>[]} */
const RULES = [
  { name: 'settings.mfaRequired', label: t('Require a second factor'), type: 'checkbox', isHalf: true },
  {
    name: 'settings.ssoRequired',
    label: t('Require single sign-on'),
    type: 'checkbox',
    hint: t('Without a working connection, this locks members out.'),
    isHalf: true,
  },
  {
    name: 'settings.ssoFallback',
    label: t('Accept social logins as single sign-on'),
    type: 'checkbox',
    hint: t('Applies only while the organization has no enabled connection.'),
  },
  { name: 'settings.allowImpersonation', label: t('Allow impersonation'), type: 'checkbox' },
  {
    name: 'settings.allowedDomains',
    label: t('Allowed email domains'),
    type: 'lines',
    hint: t('One per line. Empty allows all.'),
    isHalf: true,
  },
  {
    name: 'settings.allowedIpRanges',
    label: t('Allowed IP ranges'),
    type: 'lines',
    hint: t('One per line. Empty allows all.'),
    isHalf: true,
  },
  {
    name: 'settings.sessionTimeout',
    label: t('Idle timeout'),
    type: 'seconds',
    placeholder: t('Unlimited'),
    isHalf: true,
  },
];

/**
 * @param {string[]} shared the features of every organization
 * @returns {FieldOf<'PATCH /organizations/{orgId}'>[]}
 */
function featureFields(shared) {
  const names = FEATURES.filter(({ value }) => shared.includes(value)).map(({ label }) => label);
  const hint = names.length ? t('Every organization already has: {names}.', { names: names.join(', ') }) : undefined;
  return [
    { name: 'local.builtIn', label: t('Owners can set up'), type: 'checks', choices: FEATURES, hint },
    {
      name: 'local.features',
      label: t('Features of your product'),
      type: 'lines',
      placeholder: 'app:reports',
      hint: t('One per line. Each begins with app:, and the guards of your application can require it.'),
    },
  ];
}

/**
 * @param {TabProps['organization']} organization
 * @returns {FieldOf<'PATCH /organizations/{orgId}'>}
 */
function quotaField({ storageUsed, storageQuota }) {
  return {
    name: 'storageQuota',
    label: t('Storage quota'),
    type: 'bytes',
    hint: t('Uses {used} of {quota}. Empty restores the default.', {
      used: formatBytes(storageUsed),
      quota: formatBytes(storageQuota),
    }),
    isHalf: true,
  };
}

/** @param {TabProps} props */
export function Settings({ organization, tenant }) {
  const { id: orgId, name, memberCount } = organization;
  /** @type {(title: string, fields: typeof PROFILE) => Action} */
  const section = (title, fields) =>
    action({
      operation: 'PATCH /organizations/{orgId}',
      path: { orgId },
      role: 'admin',
      label: t('Save'),
      title,
      current: { ...organization, settings: { allowImpersonation: true, ssoFallback: true, ...organization.settings } },
      fields,
      success: t('Saved {name}.', { name }),
    });
  // The API has one list, which the form shows as two fields.
  const granted = {
    builtIn: organization.features.filter((feature) => !feature.startsWith('app:')),
    features: organization.features.filter((feature) => feature.startsWith('app:')),
  };
  const features = {
    ...section(t('Features'), featureFields(tenant.settings.organizations.selfService)),
    current: { local: granted },
    body: (/** @type {Values} */ { local }) => ({
      features: [...(local?.builtIn ?? granted.builtIn), ...(local?.features ?? granted.features)],
    }),
  };
  const remove = action({
    operation: 'DELETE /organizations/{orgId}',
    path: { orgId },
    role: 'admin',
    label: t('Delete organization'),
    isDestructive: true,
    description: plural(
      memberCount,
      'Ends {count} membership, and deletes all roles, domains and connections.',
      'Ends {count} memberships, and deletes all roles, domains and connections.',
    ),
    confirmation: name,
    success: t('Deleted {name}.', { name }),
    next: () => link('organizations'),
  });
  return html`
    <${FormCard} action=${section(t('Profile'), [...PROFILE, quotaField(organization)])} />
    <${FormCard} action=${features} />
    <${FormCard} action=${section(t('Rules'), RULES)} />
    ${actionCard(t('Danger zone'), [remove])}`;
}
