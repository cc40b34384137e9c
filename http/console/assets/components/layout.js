/** Parts of a page, the states of its data, and the dialog and toast above it, which survive a reload of the data. */

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import {
  capitalize,
  fullName,
  html,
  link,
  navigate,
  outage,
  refresh,
  request,
  signIn,
  Store,
  t,
  tenantLink,
  useDebounced,
  useQuery,
  useStore,
} from '../lib/index.js';
import { Icon, Id, Notice } from './display.js';

/**
 * @param {object} props
 * @param {string} props.title
 * @param {Markup} [props.lead]
 * @param {Markup} [props.picture]
 * @param {Markup} [props.actions]
 * @param {{ href: string, label: string }} [props.parent] the list that contains the page's subject
 * @param {Markup} props.children
 */
export function Page({ title, lead, picture, actions, parent, children }) {
  useLayoutEffect(() => {
    document.title = `${title} · Janua`;
  }, [title]);
  return html`
    ${parent && html`<a class="parent" href=${parent.href}><${Icon} name="chevronLeft" />${parent.label}</a>`}
    <div class="heading">
      ${picture}
      <div class="grow">
        <h1>${title}</h1>
        ${lead && html`<div class="lead">${lead}</div>`}
      </div>
      ${actions && html`<div class="actions">${actions}</div>`}
    </div>
    ${children}`;
}

/** @param {{ title?: string, description?: Markup, actions?: Markup, kind?: string, children?: Markup }} props */
export function Card({ title, description, actions, kind = '', children }) {
  return html`
    <section class="card ${kind}">
      ${
        title &&
        html`
        <header>
          <div class="grow">
            <h2>${title}</h2>
            ${description && html`<p class="lead">${description}</p>`}
          </div>
          ${actions && html`<div class="actions">${actions}</div>`}
        </header>`
      }
      ${children}
    </section>`;
}

/** On a phone, the row of tabs scrolls to the selected one. */
const CURRENT_TAB = {
  'aria-current': 'page',
  ref: (/** @type {HTMLElement | null} */ tab) => tab?.closest('ul')?.scrollTo(tab.offsetLeft - 100, 0),
};

/**
 * Shows tabs, and the component of the selected one. Only that component loads its data.
 * @template {object} Props
 * @param {{ name: string, label: string, component: (props: Props) => Markup }[]} all the first one is the default
 * @param {{ selected: string | undefined, href: (name: string) => string, props: Props }} options
 */
export function tabs(all, { selected, href, props }) {
  const current = all.find(({ name }) => name === selected) ?? all[0];
  return html`
    <nav aria-label=${t('Sections')}>
      <ul class="tabs">
        ${all.map(
          (tab) => html`<li><a href=${href(tab.name)} ...${tab === current && CURRENT_TAB}>${tab.label}</a></li>`,
        )}
      </ul>
    </nav>
    <${current?.component} key=${current?.name} ...${props} />`;
}

/** @param {{ href: string, kind?: string, children: Markup }} props */
export function ExternalLink({ href, kind = 'plain', children }) {
  return html`
    <a class="button ${kind}" href=${href} target="_blank" rel="noreferrer">${children}<${Icon} name="external" /></a>`;
}

/** @import { ApiError } from '../lib/api.js' */

/** @type {Record<string, string>} Texts for frequent errors. Other errors show the message of the server. */
const MESSAGES = {
  validation_error: t('Some values are invalid.'),
  reauthentication_required: t('This change needs a recent login. Your input is kept.'),
  precondition_failed: t('Somebody else has changed these settings. Check your input, and try again.'),
  service_unavailable: t('The cluster cannot answer at the moment.'),
  resource_not_found: t('This item does not exist, or it was deleted.'),
  email_already_exists: t('An account with this email address already exists.'),
  rate_limit_exceeded: t('Too many requests. Wait a moment.'),
};

/**
 * A failed request. `details` are those that no field shows.
 * @param {{ error: ApiError, details?: ApiError['details'], onRetry: () => void }} props
 */
export function Failure({ error, details = error.details, onRetry }) {
  const hasEnded = error.status === 401;
  const needsLogin = hasEnded || error.code === 'reauthentication_required';
  const action = html`
    <button type="button" class="plain small" onClick=${needsLogin ? () => signIn({ isRepeated: !hasEnded }) : onRetry}>
      ${needsLogin ? t('Sign in again') : t('Try again')}
    </button>`;
  return html`
    <div role="alert" class="failure">
      <${Notice} tone="bad" action=${action}>
        <p>${hasEnded ? t('Your session has ended. Your input is kept.') : (MESSAGES[error.code] ?? error.message)}</p>
        ${details.map(({ field, message = '' }) => html`<p>${field ? `${field}: ${message}` : capitalize(message)}</p>`)}
        ${error.requestId && html`<p class="hint">${t('Request ID')} <${Id} value=${error.requestId} /></p>`}
      <//>
    </div>`;
}

/**
 * The state of a query apart from its data: an error, placeholder rows, or nothing.
 * @param {{ query: Query<unknown> }} props
 */
export function Pending({ query: { request, data, error, wait } }) {
  const isOutage = useStore(outage);
  if (error) return !(data && isOutage) && html`<${Failure} error=${error} onRetry=${refresh} />`;
  if (data) return null;
  const name = `${request?.method} ${request?.path.split('?')[0]}`;
  return html`
    <div class="pending" role="status" aria-busy=${wait !== 'stalled'}>
      ${wait === 'stalled' && html`<p class="hint">${t('Still waiting for {request}…', { request: name })}</p>`}
      ${wait && html`<span class="unseen">${t('Loading…')}</span>`}
      ${wait && [1, 2, 3].map(() => html`<div class="placeholder"></div>`)}
    </div>`;
}

/**
 * Shows the data of a query, or the reason for its absence.
 * @template Result
 * @param {Query<Result>} query
 * @param {(data: Result) => Markup} render
 */
export function loaded(query, render) {
  return html`<${Pending} query=${query} />${query.data && render(query.data)}`;
}

/** @param {{ icon: IconName, text: string, children?: Markup }} props */
export function Empty({ icon, text, children }) {
  return html`<div class="empty"><span class="tile"><${Icon} name=${icon} /></span><p>${text}</p>${children}</div>`;
}

const dialog = new Store(/** @type {Markup} */ (undefined));

addEventListener('hashchange', closeDialog);

/** @param {Markup} content markup with a `Dialog` */
export function showDialog(content) {
  if (!dialog.value) dialog.set(content);
}

export function closeDialog() {
  dialog.set(undefined);
}

export function DialogHost() {
  return useStore(dialog);
}

/** @param {{ title: string, description?: Markup, onClose?: () => void, kind?: string, children: Markup }} props */
export function Dialog({ title, description, onClose = closeDialog, kind = '', children }) {
  const element = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useLayoutEffect(() => {
    const opener = document.activeElement;
    const shown = element.current;
    shown?.showModal();
    return () => {
      shown?.close();
      if (opener instanceof HTMLElement) opener.focus();
    };
  }, []);

  // The close button stands last, so that the first field receives the focus.
  return html`
    <dialog ref=${element} class="card ${kind}" aria-labelledby="dialog-title" onCancel=${dismiss}>
      <header>
        <div class="grow">
          <h2 id="dialog-title">${title}</h2>
          ${description && html`<p class="lead">${description}</p>`}
        </div>
      </header>
      ${children}
      <button type="button" class="ghost square close" aria-label=${t('Close')} onClick=${onClose}>
        <${Icon} name="close" />
      </button>
    </dialog>`;

  /** @param {Event} event */
  function dismiss(event) {
    // A file input reports its own cancellation with the same event.
    if (event.target === element.current) onClose();
  }
}

const SHOWN_MS = 5000;

const toast = new Store(/** @type {{ text: string, icon: IconName } | undefined} */ (undefined));

/**
 * @param {string} text
 * @param {IconName} [icon]
 */
export function showToast(text, icon = 'check') {
  toast.set({ text, icon });
}

export function ToastHost() {
  const shown = useStore(toast);
  useEffect(() => {
    const timer = setTimeout(() => toast.set(undefined), SHOWN_MS);
    return () => clearTimeout(timer);
  }, [shown]);
  return html`
    <div role="status">${shown && html`<p class="toast"><${Icon} name=${shown.icon} />${shown.text}</p>`}</div>`;
}

/** Matches in each group of the finder: the dialog that searches while the administrator types. */
const LIMIT = 6;

/**
 * @typedef {{ id: string, name: string, detail?: string, href?: string }} Match
 * @typedef {{ label: string, icon: IconName, matches?: Match[], query?: Query<unknown> }} MatchGroup
 * @typedef {{ title: string, useGroups: (text: string) => MatchGroup[], onPick?: (match: Match) => void }} FinderProps
 */

/**
 * Opens the dialog. Without `onPick`, a match opens its page.
 * @param {FinderProps} props
 */
export function showFinder(props) {
  showDialog(html`<${Finder} ...${props} />`);
}

/**
 * @param {string | undefined} text nothing is loaded without one
 * @returns {MatchGroup}
 */
export function useUserMatches(text) {
  const search = { prefix: text, limit: LIMIT };
  const query = useQuery(text === undefined ? undefined : request('GET /users', { query: search }));
  const matches = query.data?.users.map((user) => {
    const name = fullName(user);
    return { id: user.id, name: name || user.email, detail: name && user.email, href: link(`users/${user.id}`) };
  });
  return { label: t('Users'), icon: 'user', query, matches };
}

/** @type {typeof useUserMatches} */
export function useOrganizationMatches(text) {
  const search = { search: text, limit: LIMIT };
  const query = useQuery(text === undefined ? undefined : request('GET /organizations', { query: search }));
  const matches = query.data?.organizations.map(({ id, name, slug }) => {
    return { id, name, detail: slug, href: link(`organizations/${id}`) };
  });
  return { label: t('Organizations'), icon: 'building', query, matches };
}

/** @type {typeof useUserMatches} */
export function useTenantMatches(text) {
  const search = { search: text, limit: LIMIT };
  const query = useQuery(text === undefined ? undefined : request('GET /admin/tenants', { query: search }));
  const matches = query.data?.tenants.map(({ id, name, slug }) => ({ id, name, detail: slug, href: tenantLink(id) }));
  return { label: t('Tenants'), icon: 'layers', query, matches };
}

/**
 * @param {Match[] | undefined} matches
 * @param {string} text
 */
export function filterMatches(matches, text) {
  return matches?.filter(({ name, detail }) => `${name} ${detail ?? ''}`.toLowerCase().includes(text.toLowerCase()));
}

/** @param {FinderProps} props */
function Finder({ title, useGroups, onPick = ({ href = '' }) => navigate(href) }) {
  const [typed, setTyped] = useState('');
  const text = useDebounced(typed);
  const groups = useGroups(text.trim());
  const element = useRef(/** @type {HTMLElement | null} */ (null));
  const waiting = groups.find(({ query }) => query?.request && !query.data)?.query;

  /** @param {KeyboardEvent} event */
  function onKeyDown(event) {
    const stops = [...(element.current?.querySelectorAll('input, button') ?? [])].filter(
      (stop) => stop instanceof HTMLElement,
    );
    const position = stops.findIndex((stop) => stop === event.target);
    if (event.key === 'ArrowDown') stops[position + 1]?.focus();
    else if (event.key === 'ArrowUp') stops[position - 1]?.focus();
    else if (event.key === 'Enter' && position === 0) text === typed && stops[1]?.click();
    else return;
    event.preventDefault();
  }

  /** @param {Match} match */
  function pick(match) {
    closeDialog();
    onPick(match);
  }

  const type = (/** @type {{ currentTarget: HTMLInputElement }} */ event) => setTyped(event.currentTarget.value);
  const found = groups.filter(({ matches }) => matches?.length);
  return html`
    <${Dialog} title=${title} kind="finder">
      <div ref=${element} onKeyDown=${onKeyDown}>
        <div class="search">
          <${Icon} name="search" />
          <input aria-label=${title} placeholder=${title} autocomplete="off" value=${typed} onInput=${type} />
        </div>
        <div class="matches">
          ${found.map((group) => matchGroup(group, pick))}
          ${
            waiting
              ? html`<${Pending} query=${waiting} />`
              : found.length === 0 && html`<p class="empty" role="status">${t('Nothing matches your search.')}</p>`
          }
        </div>
      </div>
    <//>`;
}

/**
 * @param {MatchGroup} group
 * @param {(match: Match) => void} pick
 */
function matchGroup({ label, icon, matches }, pick) {
  return html`
    <h3>${label}</h3>
    ${matches?.map(
      (match) => html`
        <button key=${match.id} class="ghost" onClick=${() => pick(match)}>
          <${Icon} name=${icon} /><span>${match.name}</span><span class="hint">${match.detail}</span>
        </button>`,
    )}`;
}
