/** The form of an action: fields, errors, retries and the `curl` command. */

import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';

import {
  actionId,
  ApiError,
  capitalize,
  fill,
  findDraft,
  formatBytes,
  formatDuration,
  html,
  isSame,
  newIdempotencyKey,
  obstacleOf,
  outage,
  perform,
  readForm,
  refresh,
  registerForm,
  requestOf,
  route,
  session,
  settingObstacle,
  t,
  toCurl,
  toInput,
  useStore,
} from '../lib/index.js';
import { Amount } from './amount.js';
import { CopyButton } from './display.js';
import { Icon } from './icon.js';
import { Card } from './layout.js';
import { Mapping } from './mapping.js';
import { showToast } from './overlays.js';
import { Picker } from './picker.js';
import { Failure } from './states.js';

/**
 * Keeps the input of a form and submits it.
 * @param {Action} action
 * @param {(result: any, values: Values) => void} [onDone]
 * @param {(error: ApiError) => void} [onFailure]
 */
function useForm(action, onDone, onFailure) {
  const id = actionId(action);
  const [draft] = useState(() => findDraft(id, session.administrator?.id));
  const [edits, setEdits] = useState(draft?.edits ?? {});
  const [error, setError] = useState(/** @type {ApiError | undefined} */ (undefined));
  const [isBusy, setBusy] = useState(false);
  const attempt = useRef(draft?.attempt);
  const form = readForm(action, edits);

  const secrets = form.shown
    .filter(({ field }) => field.type === 'password' || field.isSecret)
    .map(({ field }) => field.name);
  const storable = Object.fromEntries(Object.entries(edits).filter(([name]) => !secrets.includes(name)));
  const hasSecret = secrets.some((name) => edits[name]);
  useLayoutEffect(() =>
    registerForm(id, () => ({ edits: storable, attempt: hasSecret ? undefined : attempt.current })),
  );

  async function submit() {
    if (form.error) return setError(form.error);
    const question = action.question?.(form.values);
    if (question && !confirm(question)) return;
    // Invariant: a retry of the same input sends the same idempotency key. Otherwise a second click after a
    // lost response would create the resource twice.
    const input = JSON.stringify(form.submitted);
    if (attempt.current?.input !== input) attempt.current = { key: newIdempotencyKey(), input };
    setBusy(true);
    setError(undefined);
    try {
      const result = await perform(action, form.submitted, attempt.current.key);
      attempt.current = undefined;
      // The next page loads its own data, and this page's subject may be gone.
      if (!action.next) await refresh();
      if (action.success) showToast(typeof action.success === 'string' ? action.success : action.success(result));
      setEdits({});
      onDone?.(result, form.values);
    } catch (failure) {
      if (!(failure instanceof ApiError)) throw failure;
      if (failure.code === 'precondition_failed') {
        attempt.current = undefined;
        await refresh();
      }
      setError(failure);
      onFailure?.(failure);
    } finally {
      setBusy(false);
    }
  }

  /** @type {(name: string, input: unknown) => void} */
  const edit = (name, input) => setEdits((edits) => ({ ...edits, [name]: input }));
  const isChanged = Object.keys(form.submitted).length > 0 || Boolean(form.error);
  return { ...form, error, isBusy, isChanged, edit, submit };
}

/**
 * Returns true if an error's detail is about a field, or about an item of it.
 * @param {{ field?: string }} detail
 * @param {Field} field
 */
function isAbout(detail, { name }) {
  return `${detail.field}.`.replace('[', '.').startsWith(`${name.replace(/^local\./, '')}.`);
}

/**
 * @param {object} props
 * @param {Action} props.action
 * @param {(result: any, values: Values) => void} [props.onDone]
 * @param {(error: ApiError) => void} [props.onFailure]
 * @param {() => void} [props.onCancel] adds the button "Cancel"
 * @param {(values: Values) => void} [props.onChange]
 * @param {Markup} [props.children] content above the fields
 */
export function Form({ action, onDone, onFailure, onCancel, onChange, children }) {
  useStore(outage);
  const { shown, values, submitted, error, isBusy, isChanged, edit, submit } = useForm(action, onDone, onFailure);
  const [typed, setTyped] = useState('');
  const element = useRef(/** @type {HTMLFormElement | null} */ (null));
  const obstacle = obstacleOf(action);
  const isUnchanged = action.current && !isChanged;
  const isBlocked = Boolean(obstacle) || isBusy || isUnchanged || typed.trim() !== (action.confirmation?.trim() ?? '');

  useEffect(() => onChange?.(values), [JSON.stringify(values)]);
  useEffect(() => void (action.isImmediate && submit()), []);
  useEffect(() => {
    const invalid = element.current?.querySelector('[aria-invalid=true]');
    if (invalid instanceof HTMLElement) invalid.focus();
    else element.current?.querySelector('.failure')?.scrollIntoView({ block: 'nearest' });
  }, [error]);

  /** @param {Event} [event] */
  function onSubmit(event) {
    event?.preventDefault();
    if (!isBlocked) submit();
  }

  const details = error?.details.map((one) => ({ ...one, field: one.field?.replace(action.item ?? '', '') })) ?? [];
  const unplaced = details.filter((detail) => !shown.some(({ field }) => isAbout(detail, field)));
  const fields = shown.flatMap(({ field, input, original }) => {
    const fault = details.find((detail) => isAbout(detail, field))?.message;
    const onInput = (/** @type {unknown} */ input) => edit(field.name, input);
    const control = html`<${FormField} key=${field.name} field=${field} input=${input} fault=${fault} original=${original} onInput=${onInput} />`;
    return field.before
      ? [html`<div key="before ${field.name}" class="field">${field.before(values)}</div>`, control]
      : control;
  });
  const kind = action.isDestructive ? 'danger' : isUnchanged ? 'plain' : '';
  const isEdited = shown.some(({ input, original }) => !isSame(input, original));
  const question = isEdited ? t('Discard your unsaved changes?') : null;
  return html`
    <form ref=${element} onSubmit=${onSubmit} aria-busy=${isBusy} data-question=${question}>
      ${children}
      ${fields.length > 0 && html`<fieldset class="fields" disabled=${Boolean(obstacle)}>${fields}</fieldset>`}
      ${action.confirmation && html`<${Confirmation} name=${action.confirmation} typed=${typed} onInput=${setTyped} />`}
      ${error && html`<${Failure} error=${error} details=${unplaced} onRetry=${onSubmit} />`}
      <footer>
        <${CopyButton} text=${toCurl(requestOf(action, submitted))} label=${t('Copy as curl')} icon="terminal" hasText />
        <span class="grow hint">${obstacle}</span>
        ${onCancel && html`<button type="button" class="plain cancel" onClick=${onCancel}>${t('Cancel')}</button>`}
        <button class="${kind} ${isBusy ? 'busy' : ''}" aria-disabled=${isBlocked}>${action.submitLabel ?? action.label}</button>
      </footer>
    </form>`;
}

/** @param {{ name: string, typed: string, onInput: (typed: string) => void }} props */
function Confirmation({ name, typed, onInput }) {
  const id = useId();
  const type = (/** @type {{ currentTarget: HTMLInputElement }} */ event) => onInput(event.currentTarget.value);
  return html`
    <div class="confirmation">
      <label for=${id}>${fill(t('Type {name} to confirm'), { name: html`<code>${name}</code>` })}</label>
      <input id=${id} value=${typed} autocomplete="off" autocapitalize="off" onInput=${type} />
    </div>`;
}

/** @param {Parameters<typeof Form>[0]} props */
export function FormCard(props) {
  return html`<${Card} title=${props.action.title} description=${props.action.description}><${Form} ...${props} /><//>`;
}

/**
 * @typedef {{ field: Field, input: any, original: any, fault?: string, onInput: (input: unknown) => void }} FieldProps
 * @typedef {FieldProps & { attributes: Record<string, unknown> }} ControlProps
 * @typedef {{ currentTarget: HTMLInputElement }} FieldEvent
 */

/** @type {Record<string, (props: FieldProps) => Markup>} The types of fields that have several controls. */
const FIELDSETS = { radios: Radios, checks: Checks, mapping: Mapping };

/** @param {FieldProps} given */
function FormField(given) {
  const field = { choices: given.field.useChoices?.(), ...given.field };
  const props = { ...given, field };
  const { fault } = props;
  const id = useId();
  const reason = settingObstacle(field.name);
  // Rotating a secret and disabling a feature always work.
  const isFree =
    field.type === 'password' ||
    field.name.endsWith('.privateKey') ||
    (field.name.endsWith('.enabled') && props.original);
  // A `fieldset` disables all controls of the field.
  const [box, lock] = reason && !isFree ? ['fieldset', { disabled: true }] : ['div'];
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
      ${reason ? html`<p class="source"><b>${reason}</b></p>` : field.fallback && html`<${Source} ...${props} />`}
    </div>`;
  // The search links to single fields.
  const isFound = useStore(route).params.field === field.name;
  useEffect(() => {
    const control = isFound && document.querySelector('.found :is(input, select, textarea)');
    if (control instanceof HTMLElement) control.focus();
  }, [isFound]);
  const kind = `field ${field.isHalf ? 'half' : ''} ${isFound ? 'found' : ''}`;

  if (field.type === 'checkbox') {
    const toggle = (/** @type {FieldEvent} */ event) => props.onInput(event.currentTarget.checked);
    return html`
      <${box} class="${kind} check" ...${lock}>
        <input type="checkbox" ...${attributes} checked=${props.input} onChange=${toggle} />
        <div><label for=${id}>${field.label}</label>${notes}</div>
      <//>`;
  }
  const Controls = FIELDSETS[field.type ?? 'text'];
  if (Controls) {
    return html`
      <fieldset class=${kind} ...${lock} aria-describedby="${id}-notes">
        <legend>${field.label}</legend>
        <${Controls} ...${props} />${notes}
      </fieldset>`;
  }
  return html`
    <${box} class=${kind} ...${lock}>
      <label for=${id}>${field.label}</label><${Control} ...${props} attributes=${attributes} />${notes}
    <//>`;
}

/** @param {ControlProps} props */
function Control({
  field: { type = 'text', label, choices = [], placeholder, pattern, unit, isSingle, account },
  input,
  onInput,
  attributes,
}) {
  const shared = {
    ...attributes,
    value: input,
    onInput: (/** @type {FieldEvent} */ event) => onInput(event.currentTarget.value),
  };
  const typed = { ...shared, placeholder, pattern, autocomplete: 'off', spellcheck: false };
  if (unit) return html`<div class="with-unit"><input ...${typed} type="number" min="0" /><span>${unit}</span></div>`;
  switch (type) {
    case 'select':
      return html`
        <select ...${shared}>${choices.map(({ value, label, isDisabled }) => html`<option value=${value} disabled=${isDisabled}>${label}</option>`)}</select>`;
    case 'textarea':
    case 'lines':
    case 'pem':
    case 'json': {
      const rows = Math.min(Math.max(input.split('\n').length + 1, type === 'json' ? 4 : 2), 14);
      return html`<textarea ...${typed} class=${type === 'textarea' ? '' : 'mono'} rows=${rows} />`;
    }
    case 'seconds':
    case 'bytes':
      return html`<${Amount} type=${type} input=${input} onInput=${onInput} attributes=${typed} />`;
    case 'groups':
    case 'users':
    case 'organizations':
      return html`<${Picker} isSingle=${isSingle} kind=${type} input=${input} onInput=${onInput} attributes=${attributes} />`;
    case 'color': {
      const color = /^#[\da-f]{6}$/i.test(input) ? input : placeholder;
      return html`
        <div class="with-swatch">
          <input type="color" aria-label=${t('Pick: {name}', { name: label })} value=${color} onInput=${shared.onInput} />
          <input ...${typed} />
        </div>`;
    }
    case 'image': {
      const read = async (/** @type {FieldEvent} */ event) => onInput(await toBase64(event.currentTarget.files?.[0]));
      return html`<input ...${attributes} type="file" accept="image/png,image/jpeg,image/webp" onChange=${read} />`;
    }
    case 'password':
      return html`
        ${account && html`<input type="text" autocomplete="username" value=${account} readonly hidden />`}
        <input ...${typed} type="password" autocomplete="new-password" />`;
    // The server also accepts international addresses, which `type="email"` rejects.
    case 'email':
      return html`<input ...${typed} inputmode="email" autocapitalize="off" />`;
    default:
      return html`<input ...${typed} type=${type === 'time' ? 'datetime-local' : type} />`;
  }
}

/** @param {File} [file] */
async function toBase64(file) {
  const bytes = new Uint8Array((await file?.arrayBuffer()) ?? new ArrayBuffer(0));
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}

/** @param {FieldProps} props */
function Radios({ field, input, onInput }) {
  return options(field, 'radio', [input], onInput);
}

/**
 * Choices as cards with their explanations.
 * @type {(field: Field, type: string, selected: string[], onPick: (value: string) => void) => Markup}
 */
function options({ name, choices, isRequired }, type, selected, onPick) {
  return html`
    <div class="options">
      ${choices?.map(
        ({ value, label, hint, icon }) => html`
          <label class="check option">
            <input type=${type} name=${name} required=${isRequired && type === 'radio'} checked=${selected.includes(value)} onChange=${() => onPick(value)} />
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
    onInput(choices.map((choice) => choice.value).filter((one) => selected.includes(one) !== (one === value)));
  if (choices[0]?.icon) return options(field, 'checkbox', selected, toggle);
  return html`
    <div class="choices" tabindex=${choices.length > 12 ? 0 : null}>
      ${choices.map(
        ({ value, label, hint, mark }) => html`
          <label class="check" key=${value}>
            <input type="checkbox" checked=${selected.includes(value)} onChange=${() => toggle(value)} />
            <span>${label}${hint && html`<span class="hint"> ${hint}</span>`}${mark}</span>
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
  if (type === 'seconds' && input !== '') return formatDuration(Number(input));
  if (type === 'bytes') return formatBytes(Number(input));
  if (type === 'checks' || type === 'groups') {
    const chosen = choices?.filter(({ value }) => input.includes(value)) ?? [];
    return chosen.map(({ label }) => label).join(', ') || t('none');
  }
  return choices?.find(({ value }) => value === input)?.label ?? (input.replaceAll('\n', ', ') || t('none'));
}
