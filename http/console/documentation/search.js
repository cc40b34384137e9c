/** The search dialog. It loads the index when it first opens. */

import { element } from './element.js';

const dialog = document.querySelector('dialog');
const input = dialog.querySelector('input');
const list = dialog.querySelector('[role=listbox]');
const status = dialog.querySelector('[role=status]');

let loading;
let selected = 0;

async function read(name) {
  const response = await fetch(new URL(name, import.meta.url));
  if (!response.ok) throw new Error(`${name}: ${response.status}`);
  return response.text();
}

async function load() {
  const [{ Index }, pages, words] = await Promise.all([
    import('./ranking.js'),
    read('search-index.json'),
    read('words.txt'),
  ]);
  return Index.build(JSON.parse(pages), words);
}

function option({ url, part, title, heading, excerpt }, position) {
  const link = element(
    'a',
    { id: `_result-${position}`, role: 'option', tabIndex: -1, href: new URL(`../${url}`, import.meta.url) },
    element('small', {}, heading ? `${part} › ${title}` : part),
    element('strong', {}, heading || title),
    element('span', {}, ...excerpt.map(({ text, isMatch }) => (isMatch ? element('mark', {}, text) : text))),
  );
  link.onclick = () => dialog.close();
  link.onpointermove = () => select(position);
  return link;
}

function select(position) {
  const options = [...list.children];
  selected = (position + options.length) % options.length;
  for (const option of options) option.ariaSelected = String(option === options[selected]);
  if (options.length > 0) input.setAttribute('aria-activedescendant', options[selected].id);
  else input.removeAttribute('aria-activedescendant');
}

async function update() {
  if (!loading) status.textContent = 'Loading…';
  const index = await (loading ??= load()).catch(() => (loading = undefined));
  const query = input.value.trim();
  const hits = index?.search(input.value) ?? [];
  list.replaceChildren(...hits.map(option));
  list.hidden = hits.length === 0;
  list.scrollTop = 0;
  input.ariaExpanded = String(hits.length > 0);
  select(0);
  if (!index) status.textContent = 'The search could not be loaded. Type to try again.';
  else if (hits.length > 0) status.textContent = `Results: ${hits.length}. Select with ↑ and ↓, and open with Enter.`;
  else if (query) status.textContent = `No page matches “${query}”.`;
  else status.textContent = 'Try “2FA”, “How do I restore a backup?” or “POST /auth/login”.';
}

function open() {
  dialog.showModal();
  input.select();
  update();
}

input.oninput = update;
input.onkeydown = async (event) => {
  if (event.isComposing || !['ArrowDown', 'ArrowUp', 'Enter'].includes(event.key)) return;
  event.preventDefault();
  if (event.key === 'Enter') {
    if (list.hidden) await update();
    return list.children[selected]?.click();
  }
  select(selected + (event.key === 'ArrowDown' ? 1 : -1));
  list.children[selected]?.scrollIntoView({ block: 'nearest' });
};

document.querySelector('button.search').onclick = open;
addEventListener('keydown', (event) => {
  const hasModifier = event.ctrlKey || event.metaKey;
  if (dialog.open || event.key !== (hasModifier ? 'k' : '/')) return;
  event.preventDefault();
  open();
});
