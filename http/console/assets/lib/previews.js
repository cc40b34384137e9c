/** Previews: the server runs the change of a form on a draft, and lists what would end with it. */

import { useLayoutEffect, useState } from 'preact/hooks';

import { request, send } from './api.js';
import { useDebounced } from './html.js';
import { isSame } from './values.js';

/** @typedef {{ data?: Api.ChangePreview, error?: import('./api.js').ApiError }} Preview */

/**
 * Describes the preview of a change of a member, a role or a role mapping.
 * @param {BodyOf<'POST /tenant/previews'>} body
 */
export function previewOf(body) {
  return request('POST /tenant/previews', { body });
}

/** @type {(wanted: ApiRequest<Api.ChangePreview>) => Promise<Preview>} */
const load = (wanted) =>
  send(wanted, { isPoll: true }).then(
    (data) => ({ data }),
    (/** @type {import('./api.js').ApiError} */ error) => ({ error }),
  );

/**
 * Loads the preview of a form's present values. It is no query, because a reload after the change would not find its object.
 * @param {ApiRequest<Api.ChangePreview> | undefined} wanted
 */
export function usePreview(wanted) {
  const key = wanted ? JSON.stringify(wanted) : '';
  const settled = useDebounced(key);
  const [loaded, setLoaded] = useState(/** @type {Preview & { key?: string }} */ ({}));
  useLayoutEffect(() => {
    let isWanted = true;
    if (settled) void load(JSON.parse(settled)).then((preview) => isWanted && setLoaded({ ...preview, key: settled }));
    return () => {
      isWanted = false;
    };
  }, [settled]);

  /** Loads the preview again. Returns true if it differs from the one that was shown. */
  async function hasChanged() {
    const { data } = wanted ? await load(wanted) : {};
    if (!data || !loaded.data || isSame(data, loaded.data)) return false;
    setLoaded({ data, key });
    return true;
  }
  /** @type {Preview} */
  const shown = wanted ? loaded : {};
  return { shown, isPending: Boolean(wanted) && loaded.key !== key, hasChanged };
}
