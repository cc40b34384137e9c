/** The control for a field of the type `mapping`: rows of a typed key and a chosen value. */

import { html, t } from '../lib/index.js';
import { Icon } from './icon.js';

/**
 * @typedef {[key: string, value: string]} Entry
 * @typedef {{ currentTarget: HTMLInputElement }} FieldEvent
 */

/** @param {{ field: Field, input: Entry[], onInput: (input: Entry[]) => void }} props */
export function Mapping({ field: { label, keyLabel, choices = [] }, input, onInput }) {
  /** @type {(entry: Entry, index: number) => Markup} */
  function row([key, value], index) {
    const number = index + 1;
    const type = (/** @type {FieldEvent} */ event) => onInput(input.with(index, [event.currentTarget.value, value]));
    const select = (/** @type {FieldEvent} */ event) => onInput(input.with(index, [key, event.currentTarget.value]));
    const remove = () => onInput(input.toSpliced(index, 1));
    return html`
      <div>
        <input aria-label="${keyLabel} ${number}" placeholder=${keyLabel} required autocomplete="off" value=${key} onInput=${type} />
        <${Icon} name="chevronRight" />
        <select aria-label="${label} ${number}" required value=${value} onChange=${select}>
          <option value="" disabled>${t('Select…')}</option>
          ${choices.map((choice) => html`<option value=${choice.value}>${choice.label}</option>`)}
        </select>
        <button type="button" class="ghost square quiet" aria-label=${t('Remove {name}', { name: key || number })} onClick=${remove}>
          <${Icon} name="close" />
        </button>
      </div>`;
  }
  const add = () => onInput([...input, ['', '']]);
  return html`
    <div class="mapping">
      ${input.map(row)}
      <button type="button" class="plain small" onClick=${add}><${Icon} name="plus" />${t('Add rule')}</button>
    </div>`;
}
