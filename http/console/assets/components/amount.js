/** The control for a duration or a size: an amount and its unit. Its input is a number of seconds or bytes. */

import { useState } from 'preact/hooks';

import { BYTE_UNITS, html, t } from '../lib/index.js';

/** The units of each type of field, and the one of an empty field. */
const SCALES = {
  seconds: {
    usual: 60,
    units: new Map([
      [1, t('seconds')],
      [60, t('minutes')],
      [3600, t('hours')],
      [86_400, t('days')],
    ]),
  },
  bytes: { usual: 1024 ** 2, units: new Map(BYTE_UNITS.map((name, power) => [1024 ** power, name])) },
};

/**
 * @typedef {{ amount: string, unit: number }} Parts
 * @typedef {{ currentTarget: HTMLInputElement }} FieldEvent
 */

/** @type {(parts: Parts) => string} */
const join = ({ amount, unit }) => amount && String(Math.round(Number(amount) * unit));

/** @type {(input: string, type: keyof typeof SCALES) => Parts} */
function split(input, type) {
  const { units, usual } = SCALES[type];
  const value = Number(input);
  const unit = [...units.keys()].findLast((unit) => value > 0 && value % unit === 0) ?? usual;
  return { amount: input && String(value / unit), unit };
}

/** @param {{ type: keyof typeof SCALES, input: string, onInput: (input: string) => void, attributes: object }} props */
export function Amount({ type, input, onInput, attributes }) {
  // "60 minutes" stays as it was typed, until a reset or a colleague changes the value.
  const [typed, setTyped] = useState(() => split(input, type));
  const { amount, unit } = join(typed) === input ? typed : split(input, type);

  /** @param {Parts} parts */
  function change(parts) {
    setTyped(parts);
    onInput(join(parts));
  }

  const enter = (/** @type {FieldEvent} */ event) => change({ amount: event.currentTarget.value, unit });
  const select = (/** @type {FieldEvent} */ event) => change({ amount, unit: Number(event.currentTarget.value) });
  return html`
    <div class="with-unit">
      <input ...${attributes} type="number" min="0" step="any" value=${amount} onInput=${enter} />
      <select aria-label=${t('Unit')} value=${unit} onChange=${select}>
        ${[...SCALES[type].units].map(([value, label]) => html`<option value=${value}>${label}</option>`)}
      </select>
    </div>`;
}
