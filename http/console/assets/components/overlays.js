/** What appears above a page: the modal dialog and the toast. Both survive a reload of the list behind them. */

import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';

import {
  confirmation,
  containsWords,
  fullName,
  html,
  link,
  loginName,
  mayLeave,
  navigate,
  plural,
  request,
  Store,
  t,
  tenantLink,
  useDebounced,
  useQuery,
  useStore,
} from '../lib/index.js';
import { Icon } from './icon.js';
import { Pending } from './states.js';

const dialog = new Store(/** @type {Markup} */ (undefined));

addEventListener('hashchange', closeDialog);

/** @param {Markup} content markup with a `Dialog` */
export function showDialog(content) {
  if (!dialog.value && !confirmation.value) dialog.set(content);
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
  const id = useId();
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
    <dialog ref=${element} class="card ${kind}" aria-labelledby=${id} onCancel=${dismiss} onClose=${reopen}>
      <header>
        <div class="grow">
          <h2 id=${id}>${title}</h2>
          ${description && html`<p class="lead">${description}</p>`}
        </div>
      </header>
      ${children}
      <button type="button" class="ghost square close" aria-label=${t('Close')} onClick=${close}>
        <${Icon} name="close" />
      </button>
    </dialog>`;

  function close() {
    if (mayLeave(element.current)) onClose();
  }

  /** A browser closes a dialog at a repeated Escape, even if the administrator wants to stay. */
  function reopen() {
    if (element.current?.isConnected && !element.current.open) element.current.showModal();
  }

  /** @param {Event} event */
  function dismiss(event) {
    // A file input reports its own cancellation with the same event.
    if (event.target !== element.current) return;
    event.preventDefault();
    close();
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
    // The cleanup runs after the next frame, so the timer may outlive its toast.
    const timer = setTimeout(() => toast.value === shown && toast.set(undefined), SHOWN_MS);
    return () => clearTimeout(timer);
  }, [shown]);
  return html`
    <div role="status">${shown && html`<p class="toast"><${Icon} name=${shown.icon} />${shown.text}</p>`}</div>`;
}

/** Matches in each group of the finder: the dialog that searches while the administrator types. */
const LIMIT = 6;

/**
 * @typedef {{ id: string, name: string, detail?: string, keywords?: string, href?: string }} Match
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
  const search = { search: text, limit: LIMIT };
  const query = useQuery(text === undefined ? undefined : request('GET /users', { query: search }));
  const matches = query.data?.users.map((user) => {
    const name = fullName(user);
    return {
      id: user.id,
      name: name || loginName(user),
      detail: name && loginName(user),
      href: link(`users/${user.id}`),
    };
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

const COMPLETE_ADDRESS = /^\S+@\S+\.[^\s.]{2,}$/;

/**
 * Only a complete email address finds its events. They exist also without an account, such as its failed logins.
 * @type {typeof useUserMatches}
 */
export function useEventMatches(email = '') {
  const body = { email, limit: 1 };
  const query = useQuery(COMPLETE_ADDRESS.test(email) ? request('POST /audit/events', { body }) : undefined);
  const count = query.data?.totalCount ?? 0;
  const detail = plural(count, '{count} event', '{count} events');
  const matches = count > 0 ? [{ id: email, name: email, detail, href: link('audit', { email }) }] : [];
  return { label: t('Audit log'), icon: 'list', query: query.error?.status === 400 ? undefined : query, matches };
}

/**
 * Only a complete email address finds its invitations.
 * @type {typeof useUserMatches}
 */
export function useInvitationMatches(text = '') {
  const search = { invitedEmail: text, limit: LIMIT };
  const query = useQuery(COMPLETE_ADDRESS.test(text) ? request('GET /organizations', { query: search }) : undefined);
  const matches = query.data?.organizations.map(({ id, name }) => {
    return { id, name: text, detail: name, href: link(`organizations/${id}/invitations`, { search: text }) };
  });
  // An invalid address has no invitation, and is no failure of the search.
  return { label: t('Invitations'), icon: 'mail', query: query.error?.status === 400 ? undefined : query, matches };
}

/** @type {typeof useUserMatches} */
export function useGroupMatches(text) {
  const search = { search: text, limit: LIMIT };
  const query = useQuery(text === undefined ? undefined : request('GET /groups', { query: search }));
  const matches = query.data?.groups.map(({ id, name }) => ({ id, name, href: link(`groups/${id}`) }));
  return { label: t('Groups'), icon: 'users', query, matches };
}

/** @type {typeof useUserMatches} */
export function useApplicationMatches(text) {
  const search = { search: text, limit: LIMIT };
  const query = useQuery(text === undefined ? undefined : request('GET /clients', { query: search }));
  const matches = query.data?.clients.map(({ id, name }) => ({ id, name, href: link(`applications/${id}`) }));
  return { label: t('Applications'), icon: 'apps', query, matches };
}

/** @type {typeof useUserMatches} */
export function useTenantMatches(text) {
  const search = { search: text, limit: LIMIT };
  const query = useQuery(text === undefined ? undefined : request('GET /admin/tenants', { query: search }));
  const matches = query.data?.tenants
    .filter(({ status }) => status !== 'lost')
    .map(({ id, name, slug }) => ({ id, name, detail: slug, href: tenantLink(id) }));
  return { label: t('Tenants'), icon: 'layers', query, matches };
}

/**
 * @param {Match[] | undefined} matches
 * @param {string} text
 */
export function filterMatches(matches, text) {
  return matches?.filter(({ name, detail, keywords }) => containsWords([name, detail, keywords].join(' '), text));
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
