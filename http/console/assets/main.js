/** Entry point: loads the administrator and the tenant, and shows the page that the address names. */

import { render } from 'preact';
import { useLayoutEffect } from 'preact/hooks';

import { DialogHost, Empty, Page, Pending, showToast, ToastHost } from './components/layout.js';
import { OutageBanner, Shell } from './components/shell.js';
import {
  allows,
  applyScheme,
  homeTenant,
  html,
  language,
  navigate,
  request,
  requiresRole,
  route,
  session,
  signOut,
  t,
  tenantLink,
  useQuery,
  useStore,
  watchHealth,
} from './lib/index.js';
import { Administrators } from './pages/administrators/list.js';
import { ApiKeys } from './pages/api-keys.js';
import { Application } from './pages/applications/application.js';
import { Applications } from './pages/applications/list.js';
import { AuditLog } from './pages/audit/log.js';
import { Backups } from './pages/backups.js';
import { Cluster } from './pages/cluster.js';
import { Mail } from './pages/mail.js';
import { Organization, Organizations } from './pages/organizations/organizations.js';
import { Overview } from './pages/overview/overview.js';
import { Branding } from './pages/settings/branding.js';
import { SignIn } from './pages/settings/sign-in.js';
import { Tenants } from './pages/tenants.js';
import { Users } from './pages/users/list.js';
import { User } from './pages/users/user.js';
import { Webhook, Webhooks } from './pages/webhooks.js';

/**
 * @typedef {object} PageEntry
 * @property {string} name segment of the address
 * @property {string} label
 * @property {IconName} icon
 * @property {AdminRole} role
 * @property {(props: PageProps) => Markup} component
 * @property {(props: PageProps) => Markup} [detail] the page for an address with an id
 *
 * @typedef {{ label?: string, pages: PageEntry[] }} PageGroup
 */

/** @type {PageGroup[]} */
const NAVIGATION = [
  {
    pages: [
      { name: 'overview', label: t('Overview'), icon: 'home', role: 'viewer', component: Overview },
      { name: 'users', label: t('Users'), icon: 'users', role: 'viewer', component: Users, detail: User },
      {
        name: 'organizations',
        label: t('Organizations'),
        icon: 'building',
        role: 'viewer',
        component: Organizations,
        detail: Organization,
      },
      { name: 'audit', label: t('Audit log'), icon: 'list', role: 'viewer', component: AuditLog },
    ],
  },
  {
    label: t('Configure'),
    pages: [
      {
        name: 'applications',
        label: t('Applications'),
        icon: 'apps',
        role: 'viewer',
        component: Applications,
        detail: Application,
      },
      { name: 'sign-in', label: t('Sign-in'), icon: 'signIn', role: 'viewer', component: SignIn },
      { name: 'branding', label: t('Branding'), icon: 'brush', role: 'viewer', component: Branding },
      { name: 'api-keys', label: t('API keys'), icon: 'key', role: 'viewer', component: ApiKeys },
      { name: 'webhooks', label: t('Webhooks'), icon: 'send', role: 'viewer', component: Webhooks, detail: Webhook },
      { name: 'administrators', label: t('Administrators'), icon: 'shield', role: 'viewer', component: Administrators },
    ],
  },
  {
    label: t('Operate'),
    pages: [
      { name: 'tenants', label: t('Tenants'), icon: 'layers', role: 'operator', component: Tenants },
      { name: 'cluster', label: t('Cluster'), icon: 'server', role: 'operator', component: Cluster },
      { name: 'backups', label: t('Backups'), icon: 'archive', role: 'operator', component: Backups },
      { name: 'mail', label: t('Mail'), icon: 'mail', role: 'operator', component: Mail },
    ],
  },
];

function App() {
  const me = useQuery(request('GET /admin/me', {}));
  const { tenant } = useStore(route);
  session.administrator = me.data;

  useLayoutEffect(() => {
    if (me.data && !tenant) navigate(tenantLink(homeTenant()), { replace: true });
  }, [me.data, tenant]);

  if (!me.data || !tenant) {
    // A thief of the cookie may have exhausted the rate limit.
    const leave = () => signOut().catch((error) => showToast(error.message, 'alert'));
    return html`
      <main class="centered">
        <h1 class="unseen">Janua</h1>
        <div class="stack start">
          <${OutageBanner} /><${Pending} query=${me} />
          ${me.error?.status === 429 && html`<button onClick=${leave}>${t('Sign out')}</button><${ToastHost} />`}
        </div>
      </main>`;
  }
  return html`<${TenantConsole} key=${tenant} /><${DialogHost} /><${ToastHost} />`;
}

function TenantConsole() {
  const tenant = useQuery(request('GET /tenant', {}));
  return html`
    <${Shell} navigation=${NAVIGATION} tenant=${tenant.data}><${CurrentPage} tenant=${tenant} /><//>`;
}

/** @param {{ tenant: Query<Tenant> }} props */
function CurrentPage({ tenant }) {
  const { page: name, id, tab, params } = useStore(route);
  const page = NAVIGATION.flatMap((group) => group.pages).find((page) => page.name === name);
  if (!page) return html`<${DeadEnd} title=${t('Page not found')} text=${t('This address leads to no page.')} />`;
  if (!allows(page.role)) return html`<${DeadEnd} title=${page.label} text=${requiresRole(page.role)} />`;

  // An operator can manage the cluster without a tenant.
  if (tenant.error?.status === 404 && page.role !== 'operator') {
    const text = t('The tenant does not exist, or you have no role in it. Select another one above.');
    return html`<${DeadEnd} title=${t('Tenant not found')} text=${text} />`;
  }
  if (!tenant.data && page.role !== 'operator') {
    return html`<${Page} title=${page.label}><${Pending} query=${tenant} /><//>`;
  }
  const component = (id && page.detail) || page.component;
  return html`<${component} key=${`${name}/${id}`} tenant=${tenant.data} id=${id} tab=${tab} params=${params} />`;
}

/** @param {{ title: string, text: string }} props */
function DeadEnd({ title, text }) {
  return html`<${Page} title=${title}><div class="card"><${Empty} icon="ban" text=${text} /></div><//>`;
}

document.documentElement.lang = language;
applyScheme();
watchHealth();
render(html`<${App} />`, /** @type {HTMLElement} */ (document.getElementById('app')));
