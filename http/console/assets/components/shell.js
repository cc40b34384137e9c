/** The frame of every page: navigation, tenant selector, search and the banner of an outage. */

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import {
  allows,
  describeOutage,
  fill,
  html,
  link,
  loadedAt,
  outage,
  RECOVERY_GUIDE,
  ROLE_NAMES,
  roleOf,
  route,
  session,
  signOut,
  t,
  useStore,
} from '../lib/index.js';
import { Avatar, Notice, time } from './display.js';
import { Icon } from './icon.js';
import { ExternalLink } from './layout.js';
import {
  filterMatches,
  showFinder,
  showToast,
  useApplicationMatches,
  useEventMatches,
  useGroupMatches,
  useInvitationMatches,
  useOrganizationMatches,
  useTenantMatches,
  useUserMatches,
} from './overlays.js';

/** @import { PageGroup } from '../pages/index.js' */

const MAX_SETTINGS = 8;
const LOGO = new URL('../icon.svg', import.meta.url).href;

/** @param {{ navigation: PageGroup[], tenant?: Tenant, children: Markup }} props */
export function Shell({ navigation, tenant, children }) {
  const { tenant: tenantId, page, id } = useStore(route);
  const isOutage = useStore(outage);
  const [isMenuOpen, setMenuOpen] = useState(false);
  const main = useRef(/** @type {HTMLElement | null} */ (null));
  const groups = navigation
    .map(({ label, pages }) => ({ label, pages: pages.filter(({ role }) => allows(role)) }))
    .filter(({ pages }) => pages.length > 0);
  const search = () => showSearch(groups, tenant);
  useShortcut(search);

  // A new page starts at its top, also for keyboards and screen readers.
  useLayoutEffect(
    () => () => {
      main.current?.focus({ preventScroll: true });
      scrollTo(0, 0);
    },
    [page, id],
  );

  const selectTenant = () => showFinder({ title: t('Select a tenant'), useGroups: (text) => [useTenantMatches(text)] });
  const toggleMenu = () => setMenuOpen(!isMenuOpen);
  const name = tenant?.name ?? tenantId;
  const help = groups.flatMap(({ pages }) => pages).find(({ name }) => name === page)?.help ?? 'console';
  return html`
    <div class="shell console ${isMenuOpen ? 'menu-open' : ''}">
      <header class="topbar">
        <button class="skip plain" onClick=${() => main.current?.focus()}>${t('Skip to content')}</button>
        <button class="ghost square menu" aria-label=${t('Menu')} aria-expanded=${isMenuOpen} onClick=${toggleMenu}>
          <${Icon} name=${isMenuOpen ? 'close' : 'menu'} />
        </button>
        <button class="ghost tenant" aria-haspopup="dialog" onClick=${selectTenant}>
          <${Avatar} name=${name} kind="small square" />
          <span class="unseen">${t('Tenant')}: </span><span class="name">${name}</span><${Icon} name="selector" />
        </button>
        <button class="plain find" aria-haspopup="dialog" aria-keyshortcuts="/ Control+K" onClick=${search}>
          <${Icon} name="search" /><span>${t('Search')}</span><kbd aria-hidden="true">Ctrl K</kbd>
        </button>
        <${ExternalLink} href=${`docs/${help}.html`}>${t('Help')}<//>
      </header>
      <${Sidebar} groups=${groups} current=${page} onClick=${() => setMenuOpen(false)} />
      <main ref=${main} tabindex="-1">
        <${DevServerBanner} /><${OutageBanner} hasData />
        <div class="content ${isOutage ? 'outdated' : ''}">${children}</div>
      </main>
    </div>`;
}

/** @param {{ groups: PageGroup[], current: string, onClick: () => void }} props */
function Sidebar({ groups, current, onClick }) {
  const me = session.administrator;
  const role = roleOf(me);
  const leave = () => signOut().catch((error) => showToast(error.message, 'alert'));
  return html`
    <aside class="sidebar" onClick=${onClick}>
      <a class="brand" href=${link('overview')}><img src=${LOGO} alt="" />Janua</a>
      <nav class="sidenav" aria-label=${t('Pages')}>
        ${groups.map(
          ({ label, pages }) => html`
            ${label && html`<p class="group">${label}</p>`}
            <ul>
              ${pages.map(
                ({ name, label, icon }) => html`
                  <li>
                    <a href=${link(name)} aria-current=${name === current ? 'page' : null}><${Icon} name=${icon} />${label}</a>
                  </li>`,
              )}
            </ul>`,
        )}
      </nav>
      <div class="account">
        <a href=${link('administrators/account')}>
          <${Avatar} name=${me?.name} />
          <span><span class="name">${me?.name}</span><span class="hint">${role && ROLE_NAMES[role]}</span></span>
        </a>
        <button class="ghost square quiet" aria-label=${t('Sign out')} onClick=${leave}><${Icon} name="signOut" /></button>
      </div>
    </aside>`;
}

/** @type {(groups: PageGroup[], tenant?: Tenant) => void} */
function showSearch(groups, tenant) {
  const entries = groups.flatMap(({ pages }) => pages);
  const pages = entries.map(({ name, label }) => ({ id: name, name: label, href: link(name) }));
  const settings = entries.flatMap(({ name, label, places }) =>
    ((tenant && places?.(tenant)) ?? []).map((place, index) => ({
      id: `${name}/${index}`,
      name: place.label,
      detail: place.section ? `${label} › ${place.section}` : label,
      keywords: place.keywords,
      href: link(place.tab ? `${name}/${place.tab}` : name, place.params),
    })),
  );
  showFinder({
    title: t('Search users, organizations, applications and settings'),
    useGroups(text) {
      return [
        { label: t('Pages'), icon: 'chevronRight', matches: filterMatches(pages, text) },
        {
          label: t('Settings'),
          icon: 'chevronRight',
          matches: text ? filterMatches(settings, text)?.slice(0, MAX_SETTINGS) : [],
        },
        useUserMatches(text || undefined),
        useInvitationMatches(text),
        useEventMatches(text),
        useGroupMatches(text || undefined),
        useOrganizationMatches(text || undefined),
        useApplicationMatches(text || undefined),
        useTenantMatches(text || undefined),
      ];
    },
  });
}

/**
 * Calls `search` for `Ctrl-K`, and for `/` outside of fields.
 * @param {() => void} search
 */
function useShortcut(search) {
  useEffect(() => {
    /** @param {KeyboardEvent} event */
    function onKeyDown(event) {
      const isTyping = event.target instanceof Element && event.target.matches('input, textarea, select');
      const isShortcut = event.key === 'k' ? event.ctrlKey || event.metaKey : event.key === '/' && !isTyping;
      if (!isShortcut) return;
      event.preventDefault();
      search();
    }
    addEventListener('keydown', onKeyDown);
    return () => removeEventListener('keydown', onKeyDown);
  });
}

function DevServerBanner() {
  if (!session.administrator?.devServer) return null;
  const guide = html`<${ExternalLink} href="docs/guides/development-server.html" kind="plain small">${t('About the development server')}<//>`;
  return html`
    <div class="dev-server">
      <${Notice} tone="warn" action=${guide}>
        <p>${t('This is a development server: rate limits are off, and private addresses are allowed. Do not use it in production.')}</p>
      <//>
    </div>`;
}

/** @param {{ hasData?: boolean }} props */
export function OutageBanner({ hasData }) {
  const current = useStore(outage);
  if (!current) return null;
  const guide = html`<${ExternalLink} href=${RECOVERY_GUIDE} kind="plain small">${t('Recovery guide')}<//>`;
  const command = html`<code>janua cluster recover</code>`;
  return html`
    <div class="outage">
      <${Notice} tone="bad" action=${guide}>
        <p role="alert"><strong>${describeOutage(current)}</strong></p>
        ${Boolean(current.unreachable?.length) && html`<p>${fill(t('If these nodes are lost for good, run {command} on a remaining, running node.'), { command })}</p>`}
        <p>
          ${hasData && fill(t('Actions are disabled. The data below was loaded {time}.'), { time: time(loadedAt.value) })}
          ${' '}${t('This page will update automatically.')}
        </p>
      <//>
    </div>`;
}
