/** The control of a field with `type: 'groups'`. Its value is a list of ids. */

import { useState } from 'preact/hooks';

import { html, request, t, useQuery } from '../lib/index.js';

/** @param {{ id: string }} props */
export function GroupName({ id }) {
  const { data, error } = useQuery(request('GET /groups/{groupId}', { path: { groupId: id } }));
  return error?.status === 404 ? t('Deleted group') : (data?.name ?? id);
}

/** @param {{ input: string[], onInput: (input: string[]) => void, attributes: Record<string, unknown> }} props */
export function GroupPicker({ input, onInput, attributes }) {
  const [search, setSearch] = useState('');
  const { data, error } = useQuery(request('GET /groups', { query: { search, limit: 12 } }));
  const names = new Map(data?.groups.map(({ id, name }) => [id, name]));
  // A chosen group stays visible and removable during a search.
  const ids = data ? [...input.filter((id) => !names.has(id)), ...names.keys()] : [];
  /** @param {string} id */
  const toggle = (id) => onInput(input.includes(id) ? input.filter((other) => other !== id) : [...input, id]);
  const type = (/** @type {{ currentTarget: HTMLInputElement }} */ event) => setSearch(event.currentTarget.value);
  return html`
    <input ...${attributes} required=${false} type="search" placeholder=${t('Search groups')} value=${search} onInput=${type} />
    <div class="choices">
      ${ids.map(
        (id) => html`
          <label class="check" key=${id}>
            <input type="checkbox" checked=${input.includes(id)} onChange=${() => toggle(id)} />
            <span>${names.get(id) ?? html`<${GroupName} id=${id} />`}</span>
          </label>`,
      )}
      ${names.size === 0 && html`<p class="hint">${error?.message ?? (data && t('No groups found'))}</p>`}
    </div>`;
}
