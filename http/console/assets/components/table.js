/** Tables, and their filters. The values of filters are parameters of the address. */

import { Fragment } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import {
  containsWords,
  formatNumber,
  html,
  linkWith,
  navigate,
  plural,
  requestOf,
  route,
  setFilters,
  t,
  toCurl,
  useDebounced,
  useQuery,
  useStore,
} from '../lib/index.js';
import { actionButton } from './action.js';
import { CodeBlock, managedTag } from './display.js';
import { Icon } from './icon.js';
import { Empty, Pending } from './states.js';

export const PAGE_SIZE = 25;

/** @type {Map<string, string>} The cursor of the previous page, by the cursor of each visited page. */
const previousCursors = new Map();

/**
 * An empty list. `example` has the values for the `curl` command of the first action.
 * @typedef {{ icon: IconName, text: string, action?: Action, example?: Values }} EmptyState
 */

/**
 * The content of a card: the rows of a query, or the reason for their absence.
 * @template Row
 * @param {object} options
 * @param {Query<object>} options.query
 * @param {Row[] | undefined} options.rows
 * @param {Column<Row>[]} options.columns
 * @param {EmptyState} options.empty
 * @param {string[]} [options.filters] parameters of the address that restrict the list
 * @param {{ id: (row: Row) => string, content: (row: Row) => Markup }} [options.details] content of an expanded row
 * @param {string | false} [options.cursor] parameter of the address for the page; false for a list without pages
 */
export function table({ query, rows, columns, empty, filters = [], details, cursor = 'cursor' }) {
  const isFiltered = filters.some((name) => route.value.params[name]);
  return html`
    <${Pending} query=${query} />
    ${rows?.length === 0 && (isFiltered ? noMatch(filters, query.data) : emptyState(empty))}
    ${rows && rows.length > 0 && plainTable(rows, columns, details)}
    ${rows && cursor && pager({ totalCount: rows.length, ...query.data }, cursor)}`;
}

/**
 * @template Row
 * @param {Row[]} rows
 * @param {Column<Row>[]} columns
 * @param {{ id: (row: Row) => string, content: (row: Row) => Markup }} [details]
 */
export function plainTable(rows, columns, details) {
  const headings = columns.map(
    ({ label, heading, isActions }) =>
      html`<th scope="col">${heading ?? html`<span class=${isActions ? 'unseen' : ''}>${label}</span>`}</th>`,
  );
  const body = rows.map((row) => {
    const id = details?.id(row);
    const isOpen = Boolean(id) && route.value.params.row === id;
    const cells = columns.map(({ label, cell, isActions }, index) => {
      const shownLabel = index > 0 && !isActions ? label : null;
      return html`<td class=${isActions ? 'end' : null} data-label=${shownLabel}>${cell(row)}${index === 0 && managedTag(row)}</td>`;
    });
    return html`
      <${Fragment} key=${id}>
        <tr class=${isOpen ? 'open' : null} onClick=${followRow}>${cells}${id && expander(id, isOpen)}</tr>
        ${isOpen && html`<tr class="details"><td colspan=${columns.length + 1}>${details?.content(row)}</td></tr>`}
      <//>`;
  });
  return html`
    <div class="table">
      <table>
        <thead>
          <tr>${headings}${details && html`<th scope="col"><span class="unseen">${t('Details')}</span></th>`}</tr>
        </thead>
        <tbody>${body}</tbody>
      </table>
    </div>`;
}

/**
 * A click on the free space of a row expands it, or follows its first link.
 * @param {{ target: Element, currentTarget: Element }} event
 */
function followRow({ target, currentTarget }) {
  if (target.closest('a, button, input, td [tabindex]') || !getSelection()?.isCollapsed) return;
  const control = currentTarget.querySelector('.expander button') ?? currentTarget.querySelector('.person a');
  if (control instanceof HTMLElement) control.click();
}

/**
 * @param {string} id
 * @param {boolean} isOpen
 */
function expander(id, isOpen) {
  const toggle = () => navigate(linkWith({ row: isOpen ? '' : id }), { replace: true });
  return html`
    <td class="expander">
      <button class="ghost small square quiet" aria-label=${t('Details')} aria-expanded=${isOpen} onClick=${toggle}>
        <${Icon} name=${isOpen ? 'chevronDown' : 'chevronRight'} />
      </button>
    </td>`;
}

/** @param {EmptyState} state */
function emptyState({ icon, text, action, example = {} }) {
  return html`
    <${Empty} icon=${icon} text=${text}>
      ${action && html`${actionButton(action)}<${CodeBlock} code=${toCurl(requestOf(action, example))} />`}
    <//>`;
}

/** @type {(filters: string[], page?: Partial<Api.PageInfo>) => Markup} */
function noMatch(filters, page) {
  const text = page?.hasMore ? t('No match so far. "Next" continues the search.') : t('Nothing matches your search.');
  const cleared = linkWith(Object.fromEntries([...filters, 'cursor'].map((name) => [name, ''])));
  return html`
    <${Empty} icon="search" text=${text}>
      <a class="button plain" href=${cleared}>${t('Clear filters')}</a>
    <//>`;
}

/**
 * @param {Partial<Api.PageInfo>} page
 * @param {string} parameter
 */
function pager({ totalCount = 0, totalCountIsMinimum, nextCursor }, parameter) {
  const cursor = route.value.params[parameter] ?? '';
  if (!cursor && !nextCursor && totalCount === 0) return null;
  if (nextCursor) previousCursors.set(nextCursor, cursor);
  /** @type {(target: string, label: string) => Markup} */
  const step = (target, label) =>
    html`<a class="button plain small" href=${linkWith({ [parameter]: target, row: '' })}>${label}</a>`;
  const previous = previousCursors.get(cursor);
  const count = totalCountIsMinimum
    ? t('{count}+ results', { count: formatNumber(totalCount) })
    : plural(totalCount, '{count} result', '{count} results');
  return html`
    <footer>
      <span class="grow hint">${count}</span>
      ${cursor && step(previous ?? '', previous === undefined ? t('First page') : t('Previous'))}
      ${nextCursor && step(nextCursor, t('Next'))}
    </footer>`;
}

/**
 * Loads a list that the API cannot search, as options for `table`. A search reads all its pages.
 * @template {string} Name
 * @param {Name} name
 * @param {string[]} fields those that are searched
 * @param {(query: { cursor?: string, limit: number }) => ApiRequest<Record<NoInfer<Name>, Values[]>> | undefined} page
 */
export function useList(name, fields, page) {
  const { search, cursor } = route.value.params;
  const query = useQuery(page(search ? { limit: 100 } : { cursor, limit: PAGE_SIZE }), { allOf: search && name });
  const rows = query.data?.[name].filter((row) => containsWords(fields.map((field) => row[field]).join(' '), search));
  // Without the server's count and cursor, the table counts the matches.
  return { query: search ? { ...query, data: rows && {} } : query, rows, filters: ['search'] };
}

/** The search field for `useList`. */
export function listFilter() {
  return html`<div class="filters"><${SearchFilter} label=${t('Search this list')} /></div>`;
}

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
  /** @param {string | undefined} group */
  const options = (group) =>
    choices
      .filter((choice) => choice.group === group)
      .map(({ value, label }) => html`<option value=${value}>${label}</option>`);
  const groups = [...new Set(choices.map(({ group }) => group))];
  return html`
    <select aria-label=${label} value=${value} onChange=${select}>
      ${groups.map((group) => (group ? html`<optgroup label=${group}>${options(group)}</optgroup>` : options(group)))}
    </select>`;
}

/** @param {{ name: string, label: string }} props */
export function DateFilter({ name, label }) {
  const value = useStore(route).params[name] ?? '';
  const select = (/** @type {InputEvent} */ event) => setFilters({ [name]: event.currentTarget.value });
  return html`<label class="inline">${label}<input type="date" value=${value} onChange=${select} /></label>`;
}
