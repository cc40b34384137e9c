/**
 * The custom elements `<janua-user-button>`, `<janua-organization-switcher>` and `<janua-signed-in>`.
 *
 * `JanuaProvider` imports this module. `scripts/elements.mjs` bundles it for the middleware of both SDKs.
 */
import { covers } from '../claims.js';
import { localPath } from '../login.js';
import { LABEL_ATTRIBUTES, labelsOf, languageOf } from './labels.js';
import { command, element, icon, link, menu } from './menu.js';
import type { SessionSource, SessionUser, SessionView, ShownOrganization } from './source.js';
import { STYLES } from './styles.js';

/** Milliseconds until a failed request for the session is repeated. */
const RETRY_DELAY = 10_000;

/** Each of these permissions allows a change on the hosted pages of an organization. */
const MANAGEMENT = ['organizations:write', 'members:write', 'invites:write', 'roles:write', 'access_keys:write'];

/** The elements in the document. They share one request for the session. */
const connected = new Set<{ render(): void }>();
let source: SessionSource;
let view: SessionView | undefined;
let loads = 0;
/** The tenant's colour. The properties `--janua-…` of the page come first. */
let theme: CSSStyleSheet;

/** Defines the elements, and shows the session of a source in them. Call it again when that session has changed. */
export function showSession(next: SessionSource): void {
  source = next;
  if (customElements.get('janua-user-button')) return void load();
  theme = new CSSStyleSheet();
  define('janua-user-button', STYLES, userButton);
  define('janua-organization-switcher', STYLES, organizationSwitcher);
  define('janua-signed-in', ':host(:not([hidden])) { display: contents; }', signedIn);
  // The session may have changed in another tab, or on the account page.
  document.addEventListener('visibilitychange', () => document.hidden || load());
  new MutationObserver(renderAll).observe(document, { subtree: true, attributeFilter: ['lang'] });
}

async function load(): Promise<void> {
  if (connected.size === 0) return void (view = undefined);
  const number = ++loads;
  const next = await source.load().catch(() => undefined);
  if (number !== loads) return;
  if (!next) return void setTimeout(() => number === loads && load(), RETRY_DELAY);
  // An open menu stays open.
  if (JSON.stringify(next) === JSON.stringify(view)) return;
  view = next;
  const { colors } = next;
  const properties = colors && `--_brand: ${colors.accent}; --_on-brand: ${colors.onAccent}; --_link: ${colors.link}`;
  theme.replaceSync(`:host { ${properties ?? ''} }`);
  renderAll();
}

function renderAll(): void {
  for (const one of connected) one.render();
}

function define(name: string, styles: string, content: (view: SessionView, host: HTMLElement) => Node[]): void {
  class JanuaElement extends HTMLElement {
    static observedAttributes = ['permission', ...LABEL_ATTRIBUTES];
    readonly #root = this.attachShadow({ mode: 'open' });

    constructor() {
      super();
      const sheet = new CSSStyleSheet();
      sheet.replaceSync(styles);
      this.#root.adoptedStyleSheets = [sheet, theme];
      // A router changes the page without a new rendering.
      this.#root.addEventListener('beforetoggle', () => this.#completeLinks(), { capture: true });
    }

    connectedCallback() {
      if (connected.add(this).size === 1) load();
      this.render();
    }

    disconnectedCallback() {
      connected.delete(this);
    }

    attributeChangedCallback() {
      this.render();
    }

    render() {
      const hadFocus = this.#root.activeElement !== null;
      this.#root.replaceChildren(...(view ? content(view, this) : []));
      this.#completeLinks();
      if (hadFocus) this.#root.querySelector('button')?.focus();
    }

    /** Passes the current page and its language to the hosted pages. */
    #completeLinks() {
      const language = languageOf(this);
      for (const anchor of this.#root.querySelectorAll('a')) {
        const url = new URL(anchor.href);
        url.searchParams.set('application_path', localPath(location.href, location.origin));
        if (language) url.searchParams.set('lang', language);
        anchor.href = url.href;
      }
    }
  }
  customElements.define(name, JanuaElement);
}

function signedIn(view: SessionView, host: HTMLElement): Node[] {
  const permission = host.getAttribute('permission');
  const isShown = view.user && (permission === null || covers(view.permissions, permission));
  return isShown ? [element('slot', {})] : [];
}

function userButton(view: SessionView, host: HTMLElement): Node[] {
  const label = labelsOf(host);
  if (!view.user) {
    const button = element('button', { class: 'sign-in', type: 'button' }, label('sign-in'));
    button.onclick = () => source.signIn();
    return [button];
  }
  const { names, detail } = namesOf(view.user);
  const name = names.join(' ');
  const face = () => picture(names, view.user?.avatar);
  const lines = [element('div', { class: 'name' }, name), detail && element('div', { class: 'detail' }, detail)];
  return menu(
    element('button', { class: 'avatar', 'aria-label': `${label('account')}: ${name}` }, face()),
    element('div', { class: 'person' }, face(), element('div', { class: 'text' }, ...lines)),
    [
      link(view.accountUrl, icon('user'), label('manage-account')),
      command(source.signOut, label('failure'), {}, icon('signOut'), label('sign-out')),
    ],
  );
}

function organizationSwitcher(view: SessionView, host: HTMLElement): Node[] {
  if (!view.user || !view.organizations) return [];
  const { organization: current, organizations, invitationCount } = view;
  const label = labelsOf(host);
  const text = (name: string) => element('span', { class: 'text' }, name);
  const title = ({ name, logo }: ShownOrganization) => [picture([name], logo, 'square'), text(name)];
  const choice = (one: ShownOrganization) => {
    const isCurrent = one.id === current?.id;
    const attributes = { role: 'menuitemradio', 'aria-checked': String(isCurrent) };
    const run = () => isCurrent || select(one.id);
    return command(run, label('failure'), attributes, ...title(one), isCurrent && icon('check'));
  };
  const others = organizations.filter(({ id }) => id !== current?.id).sort((a, b) => a.name.localeCompare(b.name));
  const items = (current ? [current, ...others] : others).map(choice);
  const button = element('button', { class: 'switcher' });
  const pageUrl = (page: string) => view.accountUrl.replace('/ui/account', `/ui/${page}`);
  if (current) {
    button.setAttribute('aria-label', `${label('organization')}: ${current.name}`);
    button.append(...title(current));
    const has = (permission: string) => covers(view.permissions, permission);
    const membersUrl = `${pageUrl('organization/members')}&organization=${current.id}`;
    if (MANAGEMENT.some(has)) items.push(link(membersUrl, icon('settings'), label('manage-organization')));
    if (has('invites:write')) items.push(link(`${membersUrl}#invite`, icon('userPlus'), label('invite-members')));
  } else {
    button.append(text(label(others.length > 0 ? 'select-organization' : 'no-organization')));
  }
  if (invitationCount > 0) {
    const count = String(invitationCount);
    button.setAttribute('aria-description', `${label('invitations')}: ${count}`);
    button.append(element('span', { class: 'count', 'aria-hidden': 'true', 'data-letters': count }));
    const badge = element('span', { class: 'count' }, count);
    items.push(link(`${view.accountUrl}#invitations`, icon('mail'), text(label('invitations')), badge));
  }
  button.append(icon('chevrons'));
  if (view.canCreateOrganization !== false) {
    items.push(link(`${pageUrl('organizations')}#name`, icon('plus'), label('create-organization')));
  }
  if (items.length === 0) return [];
  return menu(button, organizations.length > 0 && element('div', { class: 'caption' }, label('organizations')), items);
}

async function select(organization: string): Promise<void> {
  try {
    await source.switch(organization);
  } catch (error) {
    // The session has ended, or does not meet a rule of the organization. A hosted page repairs or explains that.
    if (![401, 403, 404].includes(Object(error).status)) throw error;
    await source.signIn({ page: 'continue', organization });
  }
}

/** Returns the parts of a user's name, and the identifier to show below it. Without a name, the identifier is one. */
function namesOf({ firstName, lastName, email, username }: SessionUser): { names: string[]; detail?: string } {
  const names = [firstName, lastName].filter((name): name is string => Boolean(name));
  const identifier = email ?? username ?? '';
  return names.length > 0 ? { names, detail: identifier } : { names: [identifier] };
}

/** Returns an uploaded picture, or initials. The style draws these, so they are no part of a spoken label. */
function picture(names: string[], url: string | undefined, shape = ''): HTMLElement {
  const letters = names.map(([first = '']) => first.toUpperCase()).join('');
  const image = url && element('img', { src: url, alt: '', referrerpolicy: 'no-referrer' });
  // The content security policy of the page may forbid the image.
  if (image) image.onerror = () => image.remove();
  return element('span', { class: `initials ${shape}`, 'aria-hidden': 'true', 'data-letters': letters }, image);
}
