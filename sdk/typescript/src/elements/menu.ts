/**
 * The parts of the elements.
 *
 * Invariant: no text is parsed as HTML, so the name of a user or an organization cannot inject a script. No attribute
 * contains a style or a script, so the elements work under a strict content security policy.
 */

/** Outlines of 24 by 24 units, from Lucide (ISC licence, copyright Lucide Contributors and Cole Bemis). */
const ICONS = {
  check: 'M20 6 9 17l-5-5',
  chevrons: 'M7 15l5 5 5-5M7 9l5-5 5 5',
  mail: 'M4 4h16a2 2 0 0 1 2 2v12a2 2 0 0 1-2 2H4a2 2 0 0 1-2-2V6a2 2 0 0 1 2-2M22 7l-10 6L2 7',
  plus: 'M5 12h14M12 5v14',
  settings: 'M20 7h-9M14 17H5M14 17a3 3 0 0 0 6 0 3 3 0 0 0-6 0M4 7a3 3 0 0 0 6 0 3 3 0 0 0-6 0',
  signOut: 'M16 17l5-5-5-5M21 12H9M9 21H5a2 2 0 0 1-2-2V5a2 2 0 0 1 2-2h4',
  user: 'M7 8a5 5 0 0 0 10 0A5 5 0 0 0 7 8M20 21a8 8 0 0 0-16 0',
  userPlus: 'M5 8a5 5 0 0 0 10 0A5 5 0 0 0 5 8M2 21a8 8 0 0 1 13.3-6M19 16v6M22 19h-6',
};

/** Distance of a menu from its button and from the edges of the window, in pixels. */
const GAP = 8;

export type Child = Node | string | false | null | undefined;

export function element(tag: string, attributes: Record<string, string>, ...children: Child[]): HTMLElement {
  const node = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
  node.append(...children.filter((child): child is Node | string => Boolean(child)));
  return node;
}

export function icon(name: keyof typeof ICONS): SVGElement {
  const create = (tag: string) => document.createElementNS('http://www.w3.org/2000/svg', tag);
  const [svg, path] = [create('svg'), create('path')];
  svg.setAttribute('viewBox', '0 0 24 24');
  svg.setAttribute('aria-hidden', 'true');
  path.setAttribute('d', ICONS[name]);
  svg.append(path);
  return svg;
}

/** Returns an item of a menu that opens a page. */
export function link(href: string, ...children: Child[]): HTMLElement {
  return element('a', { role: 'menuitem', href }, ...children);
}

/** Returns an item of a menu that runs an action. The menu stays open until then, and shows a failure. */
export function command(
  run: () => unknown,
  failure: string,
  attributes: Record<string, string>,
  ...children: Child[]
): HTMLElement {
  const item = element('button', { role: 'menuitem', type: 'button', ...attributes }, ...children);
  item.onclick = async () => {
    const panel = item.closest<HTMLElement>('[popover]')!;
    const alert = panel.querySelector('[role=alert]')!;
    if (panel.hasAttribute('aria-busy')) return;
    panel.setAttribute('aria-busy', 'true');
    alert.textContent = '';
    try {
      await run();
      if (panel.isConnected) panel.togglePopover(false);
    } catch {
      alert.textContent = failure;
    } finally {
      panel.removeAttribute('aria-busy');
    }
  };
  return item;
}

/** Returns a button and its menu, with the keys of the WAI-ARIA pattern "menu button". */
export function menu(button: HTMLElement, header: Child, items: HTMLElement[]): HTMLElement[] {
  const list = element('div', { role: 'menu', 'aria-labelledby': 'button' }, ...items);
  // A popover is above all other content, and closes at Escape or at a click beside it.
  const panel = element('div', { id: 'panel', popover: 'auto' }, header, list, element('p', { role: 'alert' }));
  const attributes = { id: 'button', popovertarget: 'panel', 'aria-haspopup': 'menu', 'aria-expanded': 'false' };
  for (const [name, value] of Object.entries(attributes)) button.setAttribute(name, value);

  let position = 0;
  const focus = (index: number) => {
    position = (index + items.length) % items.length;
    items.forEach((item, other) => (item.tabIndex = other === position ? 0 : -1));
    items[position]!.focus();
  };
  let listeners: AbortController | undefined;
  const open = (index: number) => {
    panel.togglePopover(true);
    button.setAttribute('aria-expanded', 'true');
    const follow = () => (panel.isConnected ? place(panel, button) : listeners?.abort());
    listeners?.abort();
    listeners = new AbortController();
    for (const type of ['resize', 'scroll'])
      addEventListener(type, follow, { capture: true, signal: listeners.signal });
    follow();
    focus(index);
  };
  panel.addEventListener('beforetoggle', (event) => {
    if ((event as ToggleEvent).newState === 'open') return;
    button.setAttribute('aria-expanded', 'false');
    listeners?.abort();
    // In a shadow tree, Chromium does not return the focus by itself.
    if (panel.matches(':focus-within')) button.focus();
  });

  button.onclick = (event) => {
    // The default action closes an open menu.
    if (panel.matches(':popover-open')) return;
    event.preventDefault();
    open(0);
  };
  button.onkeydown = (event) => {
    if (event.key !== 'ArrowDown' && event.key !== 'ArrowUp') return;
    event.preventDefault();
    open(event.key === 'ArrowDown' ? 0 : -1);
  };
  list.onkeydown = (event) => {
    const target = { ArrowDown: position + 1, ArrowUp: position - 1, Home: 0, End: -1 }[event.key];
    // The focus then moves on from the button.
    if (event.key === 'Tab') return panel.hidePopover();
    if (target !== undefined) focus(target);
    else if (event.key === ' ') items[position]!.click();
    else return;
    event.preventDefault();
  };
  return [button, panel];
}

/** Places a menu at its button, towards the middle of the window. */
function place(panel: HTMLElement, button: HTMLElement): void {
  const { top, right, bottom, left } = button.getBoundingClientRect();
  const { clientWidth } = document.documentElement;
  const [above, below] = [top - 2 * GAP, innerHeight - bottom - 2 * GAP];
  panel.style.maxHeight = `${Math.max(above, below)}px`;
  const start = left + right < clientWidth ? left : right - panel.offsetWidth;
  panel.style.left = `${Math.max(GAP, Math.min(start, clientWidth - panel.offsetWidth - GAP))}px`;
  const fitsBelow = panel.offsetHeight <= Math.ceil(below);
  panel.style.top = fitsBelow ? `${bottom + GAP}px` : '';
  panel.style.bottom = fitsBelow ? '' : `${innerHeight - top + GAP}px`;
}
