/** One organization. Each tab loads its own data, which keeps the page within five requests. */

import { actionCard, Avatar, FormCard, Id, loaded, Page, tabs } from '../../components/index.js';
import { action, html, link, plural, request, t, useQuery } from '../../lib/index.js';
import { Invitations, Members } from './members.js';
import { Roles } from './roles.js';
import { Directory, SingleSignOn } from './single-sign-on.js';

/** @typedef {{ organization: Api.Organization, params: PageProps['params'] }} TabProps */

const TABS = [
  { name: 'members', label: t('Members'), component: Members },
  { name: 'invitations', label: t('Invitations'), component: Invitations },
  { name: 'roles', label: t('Roles'), component: Roles },
  { name: 'single-sign-on', label: t('Single sign-on'), component: SingleSignOn },
  { name: 'directory', label: t('Directory sync'), component: Directory },
  { name: 'settings', label: t('Settings'), component: Settings },
];

/** @param {PageProps} props */
export function Organization({ id, tab, params }) {
  const query = useQuery(request('GET /organizations/{orgId}', { path: { orgId: id } }));
  const shown = query.data;
  const members = shown && plural(shown.memberCount, '{count} member', '{count} members');
  const href = (/** @type {string} */ tab) => link(`organizations/${id}/${tab}`);
  return html`
    <${Page}
      title=${shown?.name ?? t('Organization')}
      lead=${shown && html`<div class="actions">${members}<${Id} value=${id} /></div>`}
      picture=${shown && html`<${Avatar} name=${shown.name} picture=${shown.logo} kind="large" />`}
      parent=${{ href: link('organizations'), label: t('Organizations') }}
      actions=${html`<a class="button plain" href=${link('audit', { organization: id })}>${t('View events')}</a>`}
    >
      ${loaded(query, (organization) => tabs(TABS, { selected: tab, href, props: { organization, params } }))}
    <//>`;
}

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

/** @param {TabProps} props */
function Settings({ organization }) {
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
