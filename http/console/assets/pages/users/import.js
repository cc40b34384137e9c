/** Imports users from a file. Each chunk of lines is one request, so the progress is real and a retry continues. */

import { useEffect, useRef, useState } from 'preact/hooks';

import { CodeBlock, CopyButton } from '../../components/copy.js';
import { closeDialog, Dialog } from '../../components/dialog.js';
import { Failure } from '../../components/states.js';
import { plainTable } from '../../components/table.js';
import { ApiError, newIdempotencyKey, request, send, toCurl } from '../../lib/api.js';
import { formatNumber } from '../../lib/format.js';
import { html } from '../../lib/html.js';
import { plural, t } from '../../lib/i18n.js';
import { refresh } from '../../lib/query.js';

const CHUNK_LINES = 500;
const MAX_SHOWN_ERRORS = 200;
const EXAMPLE = '{"email": "ada@example.com", "firstName": "Ada", "emailVerified": true, "passwordHash": "$2b$12$…"}';

/** @typedef {Api.Imported & { key: string, lines: string[], position: number }} Import */

/** @type {Column<Api.ImportError>[]} */
const ERROR_COLUMNS = [
  { label: t('Line'), cell: (error) => error.line },
  { label: t('Problem'), cell: (error) => error.message },
];

/**
 * Sends the next chunk, and returns the new state.
 * @param {Import} state
 * @returns {Promise<Import>}
 */
async function importChunk(state) {
  const { key, lines, position } = state;
  const chunk = lines.slice(position, position + CHUNK_LINES);
  const idempotencyKey = `${key}-${position}`;
  const { imported, failed, errors } = await send(request('POST /users/import', { body: chunk.join('\n') }), {
    idempotencyKey,
  });
  return {
    ...state,
    position: position + chunk.length,
    imported: state.imported + imported,
    failed: state.failed + failed,
    errors: [...state.errors, ...errors.map((error) => ({ ...error, line: error.line + position }))],
  };
}

export function ImportDialog() {
  const file = useRef(/** @type {HTMLInputElement | null} */ (null));
  const [state, setState] = useState(/** @type {Import | undefined} */ (undefined));
  const [error, setError] = useState(/** @type {ApiError | undefined} */ (undefined));
  const isComplete = state && state.position === state.lines.length;

  useEffect(() => {
    if (isComplete) refresh();
    else if (state && !error) importChunk(state).then(setState, setError);
  }, [state, error]);

  /** @param {Event} event */
  async function start(event) {
    event.preventDefault();
    const lines = (await file.current?.files?.[0]?.text())?.trimEnd().split('\n') ?? [];
    setState({ key: newIdempotencyKey(), lines, position: 0, imported: 0, failed: 0, errors: [] });
  }

  const curl = toCurl(request('POST /users/import', { body: '@users.ndjson' }));
  const description = t('The file has one JSON object on each line. Password hashes of most systems keep working.');
  return html`
    <${Dialog} title=${t('Import users')} description=${description}>
      <form class="stack" onSubmit=${start}>
        ${
          state
            ? progress(state)
            : html`
              <div><label for="import-file">${t('File')}</label><input id="import-file" type="file" ref=${file} required /></div>
              <${CodeBlock} code=${EXAMPLE} />`
        }
        ${error && html`<${Failure} error=${error} onRetry=${() => setError(undefined)} />`}
        <footer>
          <${CopyButton} text=${curl} label=${t('Copy as curl')} icon="terminal" hasText />
          <span class="grow"></span>
          <button type="button" class="plain" onClick=${closeDialog}>${isComplete ? t('Done') : t('Cancel')}</button>
          ${!state && html`<button>${t('Import users')}</button>`}
        </footer>
      </form>
    <//>`;
}

/** @param {Import} state */
function progress({ lines, position, imported, failed, errors }) {
  const hidden = errors.length - MAX_SHOWN_ERRORS;
  return html`
    <progress aria-label=${t('Progress')} value=${position} max=${lines.length} />
    <p role="status">
      ${t('{imported} imported, {failed} rejected', { imported: formatNumber(imported), failed: formatNumber(failed) })}
    </p>
    ${errors.length > 0 && html`<div class="scrolling" tabindex="0">${plainTable(errors.slice(0, MAX_SHOWN_ERRORS), ERROR_COLUMNS)}</div>`}
    ${hidden > 0 && html`<p class="hint">${plural(hidden, '{count} more problem', '{count} more problems')}</p>`}`;
}
