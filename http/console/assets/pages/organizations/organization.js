/** One organization. Each tab loads its own data, which keeps the page within five requests. */

import { Id } from '../../components/copy.js';
import { Avatar } from '../../components/display.js';
import { Page, tabs } from '../../components/layout.js';
import { loaded } from '../../components/states.js';
import { request } from '../../lib/api.js';
import { html } from '../../lib/html.js';
import { plural, t } from '../../lib/i18n.js';
import { useQuery } from '../../lib/query.js';
import { link } from '../../lib/router.js';
import { Directory } from './directory.js';
import { Invitations, Members } from './members.js';
import { Roles } from './roles.js';
import { Settings } from './settings.js';
import { SingleSignOn } from './single-sign-on.js';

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
