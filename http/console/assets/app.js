/** Loads the administrator and the tenant, and shows the page that the address names. */

import { useLayoutEffect } from 'preact/hooks';

import { ConfirmationHost } from './components/confirmation.js';
import { Page } from './components/layout.js';
import { DialogHost, showToast, ToastHost } from './components/overlays.js';
import { OutageBanner, Shell } from './components/shell.js';
import { Empty, Pending } from './components/states.js';
import {
  allows,
  homeTenant,
  html,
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
} from './lib/index.js';
import { NAVIGATION } from './pages/index.js';

export function App() {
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
  return html`<${TenantConsole} key=${tenant} /><${DialogHost} /><${ConfirmationHost} /><${ToastHost} />`;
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
  if (!page)
    return html`<${DeadEnd} title=${t('Page not found')} text=${t('This page does not exist. Check the URL.')} />`;
  if (!allows(page.role)) return html`<${DeadEnd} title=${page.label} text=${requiresRole(page.role)} />`;

  // An operator can manage the cluster without a tenant.
  if (tenant.error?.status === 404 && page.role !== 'operator') {
    const text = t('The tenant does not exist, or you have no role in it. Select another one above.');
    return html`<${DeadEnd} title=${t('Tenant not found')} text=${text} />`;
  }
  if (tenant.error?.status === 503 && !tenant.data && page.role !== 'operator') {
    return html`<${UnavailableTenant} title=${page.label} tenant=${tenant} />`;
  }
  if (!tenant.data && page.role !== 'operator') {
    return html`<${Page} title=${page.label}><${Pending} query=${tenant} /><//>`;
  }
  const component = (id && page.detail) || page.component;
  return html`<${component} key=${`${name}/${id}`} tenant=${tenant.data} id=${id} tab=${tab} params=${params} />`;
}

/**
 * The page of a tenant that answers 503. Only the list of tenants shows whether it is lost.
 * @param {{ title: string, tenant: Query<Tenant> }} props
 */
function UnavailableTenant({ title, tenant }) {
  const { tenant: tenantId, page } = useStore(route);
  const matches = useQuery(request('GET /admin/tenants', { query: { search: tenantId, limit: 100 } }));
  const isLost = matches.data?.tenants.some(({ id, status }) => id === tenantId && status === 'lost');
  // The console does not begin in a lost tenant.
  const needsOther = isLost && tenantId === homeTenant() && page === 'overview';
  const all = useQuery(needsOther ? request('GET /admin/tenants', { query: { limit: 100 } }) : undefined);
  const other = all.data?.tenants.find(({ status }) => status !== 'lost')?.id;
  useLayoutEffect(() => {
    if (other) navigate(tenantLink(other), { replace: true });
  }, [other]);

  if (!isLost) return html`<${Page} title=${title}><${Pending} query=${tenant} /><//>`;
  const text = t(
    'This tenant’s data was lost, and the cluster recovery could not find it. Select another tenant above.',
  );
  return html`<${DeadEnd} title=${t('Tenant lost')} text=${text} />`;
}

/** @param {{ title: string, text: string }} props */
function DeadEnd({ title, text }) {
  return html`<${Page} title=${title}><div class="card"><${Empty} icon="ban" text=${text} /></div><//>`;
}
