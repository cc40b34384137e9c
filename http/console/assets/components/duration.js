/** The control for a duration: an amount and its unit. Its input is a number of seconds. */

import { useState } from 'preact/hooks';

import { html, t } from '../lib/index.js';

const UNITS = new Map([
  [1, t('seconds')],
  [60, t('minutes')],
  [3600, t('hours')],
  [86_400, t('days')],
]);

/**
 * @typedef {{ amount: string, unit: number }} Parts
 * @typedef {{ currentTarget: HTMLInputElement }} FieldEvent
 */

/** @type {(parts: Parts) => string} */
const join = ({ amount, unit }) => amount && String(Math.round(Number(amount) * unit));

/** @type {(input: string) => Parts} */
function split(input) {
  const seconds = Number(input);
  const unit = [...UNITS.keys()].findLast((unit) => seconds > 0 && seconds % unit === 0) ?? 60;
  return { amount: input && String(seconds / unit), unit };
}

/** @param {{ input: string, onInput: (input: string) => void, attributes: object }} props */
export function Duration({ input, onInput, attributes }) {
  // "60 minutes" stays as it was typed, until a reset or a colleague changes the value.
  const [typed, setTyped] = useState(() => split(input));
  const { amount, unit } = join(typed) === input ? typed : split(input);

  /** @param {Parts} parts */
  function change(parts) {
    setTyped(parts);
    onInput(join(parts));
  }

  const type = (/** @type {FieldEvent} */ event) => change({ amount: event.currentTarget.value, unit });
  const select = (/** @type {FieldEvent} */ event) => change({ amount, unit: Number(event.currentTarget.value) });
  return html`
    <div class="with-unit">
      <input ...${attributes} type="number" min="0" step="any" value=${amount} onInput=${type} />
      <select aria-label=${t('Unit')} value=${unit} onChange=${select}>
        ${[...UNITS].map(([value, label]) => html`<option value=${value}>${label}</option>`)}
      </select>
    </div>`;
}
