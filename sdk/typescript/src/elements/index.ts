/**
 * The custom elements `<janua-user-button>`, `<janua-organization-switcher>` and `<janua-signed-in>`.
 *
 * `JanuaProvider` imports this module. `scripts/elements.mjs` bundles it for the middleware of both SDKs.
 */
import { covers } from '../claims.js';
import { command, element, icon, link, menu } from './menu.js';
import type { OrganizationName, SessionSource, SessionUser, SessionView } from './source.js';
import { STYLES } from './styles.js';

/** Milliseconds until a failed request for the session is repeated. */
const RETRY_DELAY = 10_000;

/** The elements in the document. They share one request for the session. */
const connected = new Set<{ render(): void }>();
let source: SessionSource;
let view: SessionView | undefined;
let loads = 0;

/** Defines the elements, and shows the session of a source in them. Call it again when that session has changed. */
export function showSession(next: SessionSource): void {
  source = next;
  if (customElements.get('janua-user-button')) return void load();
  define('janua-user-button', STYLES, userButton);
  define('janua-organization-switcher', STYLES, organizationSwitcher);
  define('janua-signed-in', ':host(:not([hidden])) { display: contents; }', signedIn);
  // The session may have changed in another tab, or on the account page.
  document.addEventListener('visibilitychange', () => document.hidden || load());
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
  for (const one of connected) one.render();
}

function define(name: string, styles: string, content: (view: SessionView, host: HTMLElement) => Node[]): void {
  class JanuaElement extends HTMLElement {
    static observedAttributes = ['permission'];
    readonly #root = this.attachShadow({ mode: 'open' });

    constructor() {
      super();
      const sheet = new CSSStyleSheet();
      sheet.replaceSync(styles);
      this.#root.adoptedStyleSheets = [sheet];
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
      if (hadFocus) this.#root.querySelector('button')?.focus();
    }
  }
  customElements.define(name, JanuaElement);
}

function signedIn(view: SessionView, host: HTMLElement): Node[] {
  const permission = host.getAttribute('permission');
  const isShown = view.user && (permission === null || covers(view.permissions, permission));
  return isShown ? [element('slot', {})] : [];
}

function userButton(view: SessionView): Node[] {
  if (!view.user) {
    const button = element('button', { class: 'sign-in', type: 'button' }, 'Sign in');
    button.onclick = () => source.signIn();
    return [button];
  }
  const { names, detail } = namesOf(view.user);
  const name = names.join(' ');
  const lines = [element('div', { class: 'name' }, name), detail && element('div', { class: 'detail' }, detail)];
  return menu(
    element('button', { class: 'avatar', 'aria-label': `Account: ${name}` }, initials(names)),
    element('div', { class: 'person' }, initials(names), element('div', { class: 'text' }, ...lines)),
    [link(view.accountUrl, icon('user'), 'Manage account'), command(source.signOut, {}, icon('signOut'), 'Sign out')],
  );
}

function organizationSwitcher(view: SessionView): Node[] {
  if (!view.user || !view.organizations) return [];
  const { organization: current, organizations } = view;
  const text = (name: string) => element('span', { class: 'text' }, name);
  const title = ({ name }: OrganizationName) => [initials([name], 'square'), text(name)];
  const choice = (one: OrganizationName) => {
    const isCurrent = one.id === current?.id;
    const attributes = { role: 'menuitemradio', 'aria-checked': String(isCurrent) };
    return command(() => isCurrent || select(one.id), attributes, ...title(one), isCurrent && icon('check'));
  };
  const others = organizations.filter(({ id }) => id !== current?.id).sort((a, b) => a.name.localeCompare(b.name));
  const createUrl = `${view.accountUrl.replace('/ui/account', '/ui/organizations')}#name`;
  const button = current
    ? element('button', { class: 'switcher', 'aria-label': `Organization: ${current.name}` }, ...title(current))
    : element('button', { class: 'switcher' }, text(others.length > 0 ? 'Select organization' : 'No organization'));
  button.append(icon('chevrons'));
  return menu(button, organizations.length > 0 && element('div', { class: 'caption' }, 'Organizations'), [
    ...(current ? [current, ...others] : others).map(choice),
    link(createUrl, icon('plus'), 'Create organization'),
  ]);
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

/** The style draws the letters, like a picture. They are no part of the label that a user speaks or copies. */
function initials(names: string[], shape = ''): HTMLElement {
  const letters = names.map(([first = '']) => first.toUpperCase()).join('');
  return element('span', { class: `initials ${shape}`, 'aria-hidden': 'true', 'data-letters': letters });
}
