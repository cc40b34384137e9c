/** The fields of forms. `lib/values.js` converts their input. */

import { useId } from 'preact/hooks';

import { capitalize, formatDuration, html, isSame, t, toInput } from '../lib/index.js';
import { Icon } from './icon.js';

/**
 * @typedef {{ field: Field, input: any, fault?: string, onInput: (input: unknown) => void }} FieldProps
 * @typedef {FieldProps & { attributes: Record<string, unknown> }} ControlProps
 * @typedef {{ currentTarget: HTMLInputElement }} InputEvent
 */

/** @param {FieldProps} props */
export function FormField(props) {
  const { field, fault } = props;
  const id = useId();
  const attributes = {
    id,
    name: field.name,
    required: field.isRequired,
    'aria-invalid': fault ? 'true' : null,
    'aria-describedby': `${id}-notes`,
  };
  const notes = html`
    <div class="notes" id="${id}-notes">
      ${fault && html`<p class="fault">${capitalize(fault)}</p>`}
      ${field.hint && html`<p class="hint">${field.hint}</p>`}
      ${field.fallback && html`<${Source} ...${props} />`}
    </div>`;
  const kind = `field ${field.isHalf ? 'half' : ''}`;

  if (field.type === 'checkbox') {
    const toggle = (/** @type {InputEvent} */ event) => props.onInput(event.currentTarget.checked);
    return html`
      <div class="${kind} check">
        <input type="checkbox" ...${attributes} checked=${props.input} onChange=${toggle} />
        <div><label for=${id}>${field.label}</label>${notes}</div>
      </div>`;
  }
  if (field.type === 'radios' || field.type === 'checks') {
    return html`
      <fieldset class=${kind} aria-describedby="${id}-notes">
        <legend>${field.label}</legend>
        <${field.type === 'radios' ? Radios : Checks} ...${props} />${notes}
      </fieldset>`;
  }
  return html`
    <div class=${kind}>
      <label for=${id}>${field.label}</label><${Control} ...${props} attributes=${attributes} />${notes}
    </div>`;
}

/** @param {ControlProps} props */
function Control({ field: { type = 'text', label, choices = [], placeholder }, input, onInput, attributes }) {
  const shared = {
    ...attributes,
    value: input,
    onInput: (/** @type {InputEvent} */ event) => onInput(event.currentTarget.value),
  };
  const typed = { ...shared, placeholder, autocomplete: 'off', spellcheck: false };
  switch (type) {
    case 'select':
      return html`
        <select ...${shared}>${choices.map(({ value, label }) => html`<option value=${value}>${label}</option>`)}</select>`;
    case 'textarea':
    case 'lines':
    case 'json': {
      const rows = Math.min(Math.max(input.split('\n').length + 1, type === 'json' ? 4 : 2), 14);
      return html`<textarea ...${typed} class=${type === 'textarea' ? '' : 'mono'} rows=${rows} />`;
    }
    case 'seconds':
      return html`
        <div class="with-unit">
          <input ...${typed} type="number" min="0" />
          <span>${t('seconds')}${Number(input) >= 60 && input % 60 === 0 && ` = ${formatDuration(Number(input))}`}</span>
        </div>`;
    case 'color': {
      const color = /^#[\da-f]{6}$/i.test(input) ? input : placeholder;
      return html`
        <div class="with-swatch">
          <input type="color" aria-label=${t('Pick: {name}', { name: label })} value=${color} onInput=${shared.onInput} />
          <input ...${typed} />
        </div>`;
    }
    case 'password':
      return html`<input ...${typed} type="password" autocomplete="new-password" />`;
    // The server also accepts international addresses, which `type="email"` rejects.
    case 'email':
      return html`<input ...${typed} inputmode="email" autocapitalize="off" />`;
    default:
      return html`<input ...${typed} type=${type === 'time' ? 'datetime-local' : type} />`;
  }
}

/** @param {FieldProps} props */
function Radios({ field, input, onInput }) {
  return html`
    <div class="options">
      ${field.choices?.map(
        ({ value, label, hint, icon }) => html`
          <label class="check option">
            <input type="radio" name=${field.name} checked=${input === value} onChange=${() => onInput(value)} />
            <span class="grow"><span class="name">${label}</span><span class="hint">${hint}</span></span>
            ${icon && html`<${Icon} name=${icon} />`}
          </label>`,
      )}
    </div>`;
}

/** @param {FieldProps & { input: string[] }} props */
function Checks({ field, input, onInput }) {
  /** @type {string[]} */
  const selected = input;
  // A value that is no choice, such as a wildcard, stays visible and removable.
  const others = selected.filter((value) => !field.choices?.some((choice) => choice.value === value));
  /** @type {Choice[]} */
  const choices = [...others.map((value) => ({ value, label: value })), ...(field.choices ?? [])];
  /** @param {string} value */
  const toggle = (value) =>
    onInput(selected.includes(value) ? selected.filter((other) => other !== value) : [...selected, value]);
  return html`
    <div class="choices" tabindex=${choices.length > 12 ? 0 : null}>
      ${choices.map(
        ({ value, label, hint }) => html`
          <label class="check" key=${value} title=${hint}>
            <input type="checkbox" checked=${selected.includes(value)} onChange=${() => toggle(value)} />${label}
          </label>`,
      )}
    </div>`;
}

/**
 * The default of a setting, and the source of its value.
 * @param {FieldProps} props
 */
function Source({ field, input, onInput }) {
  const fallback = toInput(field, field.fallback?.value);
  const text = t('Default: {value}', { value: describe(field, fallback) });
  const isDefault = isSame(input, fallback);
  const source =
    isDefault && !field.fallback?.isReplaced ? field.fallback?.source : html`<b>${t('Set by this tenant')}</b>`;
  const reset = html`
    <button type="button" class="text" aria-label=${t('Reset {name}', { name: field.label })} onClick=${() => onInput(fallback)}>
      ${t('Reset')}
    </button>`;
  return html`<p class="source">${text} · ${source} ${!isDefault && reset}</p>`;
}

/**
 * @param {Field} field
 * @param {any} input
 */
function describe({ type, choices }, input) {
  if (type === 'checkbox') return input ? t('on') : t('off');
  if (type === 'seconds') return formatDuration(Number(input));
  if (type === 'checks') {
    const chosen = choices?.filter(({ value }) => input.includes(value)) ?? [];
    return chosen.map(({ label }) => label).join(', ') || t('none');
  }
  return choices?.find(({ value }) => value === input)?.label ?? (input.replaceAll('\n', ', ') || t('none'));
}
