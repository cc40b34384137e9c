/** Profile and rules of an organization. */

import { actionCard } from '../../components/action.js';
import { FormCard } from '../../components/form.js';
import { action } from '../../lib/actions.js';
import { html } from '../../lib/html.js';
import { plural, t } from '../../lib/i18n.js';
import { link } from '../../lib/router.js';

/** @type {FieldOf<'PATCH /organizations/{orgId}'>[]} */
const PROFILE = [
  { name: 'name', label: t('Name'), isRequired: true, isHalf: true },
  { name: 'slug', label: t('Slug'), isRequired: true, isHalf: true },
  { name: 'logo', label: t('Logo URL'), type: 'url', isHalf: true },
  { name: 'externalId', label: t('External ID'), isHalf: true },
  { name: 'plan', label: t('Plan'), isHalf: true },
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
  { name: 'settings.ssoRequired', label: t('Require single sign-on'), type: 'checkbox', isHalf: true },
  {
    name: 'settings.allowedDomains',
    label: t('Allowed email domains'),
    type: 'lines',
    hint: t('One on each line. Empty allows all.'),
    isHalf: true,
  },
  {
    name: 'settings.allowedIpRanges',
    label: t('Allowed IP ranges'),
    type: 'lines',
    hint: t('One on each line. Empty allows all.'),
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

/** @param {import('./organization.js').TabProps} props */
export function Settings({ organization }) {
  const { id: orgId, name, memberCount } = organization;
  /** @type {(title: string, fields: typeof PROFILE) => Action} */
  const section = (title, fields) =>
    action({
      operation: 'PATCH /organizations/{orgId}',
      path: { orgId },
      role: 'admin',
      label: t('Save'),
      title,
      current: organization,
      fields,
      success: t('Saved {name}.', { name }),
    });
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
    <${FormCard} action=${section(t('Profile'), PROFILE)} />
    <${FormCard} action=${section(t('Rules'), RULES)} />
    ${actionCard(t('Danger zone'), [remove])}`;
}
