/** Filters of lists. Their values are parameters of the address. */

import { useEffect, useState } from 'preact/hooks';

import { useDebounced, useStore } from '../lib/hooks.js';
import { html } from '../lib/html.js';
import { route, setFilters } from '../lib/router.js';
import { Icon } from './icon.js';

/** @typedef {{ currentTarget: HTMLInputElement }} InputEvent */

/**
 * The field for the parameter `search`.
 * @param {{ label: string }} props
 */
export function SearchFilter({ label }) {
  const applied = useStore(route).params.search ?? '';
  const [typed, setTyped] = useState(applied);
  const settled = useDebounced(typed).trim();
  // Back returns to the list without a search, and skips the texts that were typed on the way.
  useEffect(
    () => void (settled !== applied && setFilters({ search: settled }, { replace: applied !== '' })),
    [settled],
  );
  useEffect(() => void (settled !== applied && setTyped(applied)), [applied]);
  const type = (/** @type {InputEvent} */ event) => setTyped(event.currentTarget.value);
  return html`
    <div class="search">
      <${Icon} name="search" />
      <input type="search" aria-label=${label} placeholder=${label} value=${typed} onInput=${type} />
    </div>`;
}

/** @param {{ name: string, label: string, choices: Choice[] }} props */
export function SelectFilter({ name, label, choices }) {
  const value = useStore(route).params[name] ?? '';
  const select = (/** @type {InputEvent} */ event) => setFilters({ [name]: event.currentTarget.value });
  return html`
    <select aria-label=${label} value=${value} onChange=${select}>
      ${choices.map(({ value, label }) => html`<option value=${value}>${label}</option>`)}
    </select>`;
}

/** @param {{ name: string, label: string }} props */
export function DateFilter({ name, label }) {
  const value = useStore(route).params[name] ?? '';
  const select = (/** @type {InputEvent} */ event) => setFilters({ [name]: event.currentTarget.value });
  return html`<label class="inline">${label}<input type="date" value=${value} onChange=${select} /></label>`;
}
