/** The control of a field whose value is an id, or a list of ids: of groups, users or organizations. */

import { useState } from 'preact/hooks';

import { html, request, t, useDebounced, useQuery } from '../lib/index.js';

/** @typedef {'groups' | 'users' | 'organizations'} Kind */

/** @type {Record<Kind, { placeholder: string, one: (id: string) => ApiRequest<any> }>} */
const KINDS = {
  groups: {
    placeholder: t('Search groups'),
    one: (groupId) => request('GET /groups/{groupId}', { path: { groupId } }),
  },
  users: {
    placeholder: t('Search by email, name or ID'),
    one: (userId) => request('GET /users/{userId}', { path: { userId } }),
  },
  organizations: {
    placeholder: t('Search organizations'),
    one: (orgId) => request('GET /organizations/{orgId}', { path: { orgId } }),
  },
};

/** Maximum number of names that need a request each. Further entries show their ids. */
const MAX_LOOKUPS = 25;

/** @param {{ kind?: Kind, id: string }} props */
export function NameOf({ kind = 'groups', id }) {
  const { data, error } = useQuery(KINDS[kind].one(id));
  return error?.status === 404 ? t('Deleted') : (data?.email ?? data?.username ?? data?.name ?? id);
}

/** @param {{ kind: Kind, isSingle?: boolean, input: string[], onInput: (input: string[]) => void, attributes: Record<string, unknown> }} props */
export function Picker({ kind, isSingle, input, onInput, attributes }) {
  const [search, setSearch] = useState('');
  /** @type {Query<any>} */
  const { data, error } = useQuery(request(`GET /${kind}`, { query: { search: useDebounced(search), limit: 6 } }));
  /** @type {{ id: string, name?: string, email?: string, username?: string }[]} */
  const found = data?.[kind] ?? [];
  const names = new Map(found.map(({ id, name, email, username }) => [id, email ?? username ?? name]));
  // A chosen entry stays visible and removable during a search.
  const ids = data ? [...input.filter((id) => !names.has(id)), ...names.keys()] : [];
  /** @param {string} id */
  const toggle = (id) =>
    onInput(input.includes(id) ? input.filter((other) => other !== id) : [...(isSingle ? [] : input), id]);
  const type = (/** @type {{ currentTarget: HTMLInputElement }} */ event) => setSearch(event.currentTarget.value);
  return html`
    <input ...${attributes} required=${attributes.required && input.length === 0} type="search" placeholder=${KINDS[kind].placeholder} value=${search} onInput=${type} />
    <div class="choices">
      ${ids.map(
        (id, index) => html`
          <label class="check" key=${id}>
            <input type=${isSingle && attributes.required ? 'radio' : 'checkbox'} checked=${input.includes(id)} onChange=${() => toggle(id)} />
            <span>${names.get(id) ?? (index < MAX_LOOKUPS ? html`<${NameOf} kind=${kind} id=${id} />` : id)}</span>
          </label>`,
      )}
      ${names.size === 0 && html`<p class="hint">${error?.message ?? (data && t('Nothing found'))}</p>`}
    </div>`;
}
