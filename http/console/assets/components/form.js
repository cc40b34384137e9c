/** The form of an action: fields, errors, retries and the `curl` command. */

import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';

import {
  actionId,
  ApiError,
  capitalize,
  describeInput,
  fill,
  findConflict,
  findDraft,
  findKeptValues,
  html,
  isSame,
  newIdempotencyKey,
  obstacleOf,
  outage,
  perform,
  placeError,
  readForm,
  refresh,
  refreshQuietly,
  registerForm,
  replacesValues,
  requestOf,
  route,
  session,
  settingObstacle,
  t,
  toCurl,
  toInput,
  usePreview,
  useStore,
} from '../lib/index.js';
import { Amount } from './amount.js';
import { Consequences } from './consequences.js';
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
  const preview = usePreview(form.error ? undefined : action.preview?.(form.values, form.submitted));
  // The stored value of each edited field at its first edit. A later reload of the page's data must not hide a conflict.
  const bases = useRef(/** @type {Record<string, unknown>} */ ({}));
  const latest = useLatest({ action, edits, ...form });

  const secrets = form.shown
    .filter(({ field }) => field.type === 'password' || field.isSecret)
    .map(({ field }) => field.name);
  const storable = Object.fromEntries(Object.entries(edits).filter(([name]) => !secrets.includes(name)));
  const hasSecret = secrets.some((name) => edits[name]);
  useLayoutEffect(() =>
    registerForm(id, () => ({ edits: storable, attempt: hasSecret ? undefined : attempt.current })),
  );

  /** Reads the page's data again. Returns the form with the present values, or throws if it has shown others. */
  async function reread() {
    const seen = { ...originalsOf(form.shown), ...bases.current };
    const [hasOtherEffects] = await Promise.all([preview.hasChanged(), replacesValues(action) && refreshQuietly()]);
    const now = await latest();
    if (now.action.isGone && replacesValues(action))
      throw conflict('outdated', t('Somebody else has changed or removed this. Close the dialog to see the result.'));
    const found = replacesValues(action) && findConflict(seen, now.shown, now.edits);
    if (found) {
      bases.current = originalsOf(now.shown.filter(({ field }) => field.name in found.edits));
      setEdits(found.edits);
      throw found.error;
    }
    if (hasOtherEffects)
      throw conflict('other_effects', t('The effects of this change are now different. Check them.'));
    if (now.error) throw now.error;
    return now;
  }

  /** @param {typeof form & { action: Action }} now */
  async function save({ action, submitted, shown, values }) {
    // Invariant: a retry of the same input sends the same idempotency key. Otherwise a second click after a
    // lost response would create the resource twice.
    const input = JSON.stringify(submitted);
    if (attempt.current?.input !== input) attempt.current = { key: newIdempotencyKey(), input };
    // The re-read may show that the values are stored already, as after a lost response.
    const isStored = action.current && Object.keys(submitted).length === 0;
    const result = isStored ? action.current : await perform(action, submitted, attempt.current.key);
    attempt.current = undefined;
    // The next page loads its own data, and this page's subject may be gone.
    if (!action.next) await refresh();
    bases.current = {};
    setEdits({});
    const after = await latest();
    const kept = replacesValues(action) && !action.next && !after.action.isGone && findKeptValues(shown, after.shown);
    if (kept) throw kept;
    if (action.success) showToast(typeof action.success === 'string' ? action.success : action.success(result));
    onDone?.(result, values);
  }

  async function submit() {
    if (form.error) return setError(form.error);
    const question = action.question?.(form.values);
    if (question && !confirm(question)) return;
    setBusy(true);
    setError(undefined);
    try {
      await save(await reread());
    } catch (failure) {
      if (!(failure instanceof ApiError)) throw failure;
      // The server has found the conflict, or the object is gone: the page must show that.
      if (failure.requestId && ['precondition_failed', 'resource_not_found'].includes(failure.code)) {
        attempt.current = undefined;
        await refreshQuietly();
      }
      setError(failure);
      onFailure?.(failure);
    } finally {
      setBusy(false);
    }
  }

  /** @type {(name: string, input: unknown) => void} */
  function edit(name, input) {
    bases.current[name] ??= originalsOf(form.shown)[name];
    setEdits((edits) => ({ ...edits, [name]: input }));
  }
  const isChanged = Object.keys(form.submitted).length > 0 || Boolean(form.error);
  return { ...form, preview, error, isBusy, isChanged, edit, submit };
}

/** @type {(shown: import('../lib/conflicts.js').ShownField[]) => Record<string, unknown>} */
const originalsOf = (shown) => Object.fromEntries(shown.map(({ field, original }) => [field.name, original]));

/** @type {(code: string, message: string) => ApiError} */
const conflict = (code, message) => new ApiError(412, { code, message });

/**
 * Returns a function that waits for the pending renders, and then returns the value of the last one.
 * @template T
 * @param {T} value
 */
function useLatest(value) {
  const last = useRef(value);
  last.current = value;
  return async () => {
    await new Promise((resolve) => setTimeout(resolve));
    return last.current;
  };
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
  const form = useForm(action, onDone, onFailure);
  const { shown, values, submitted, preview, error, isBusy, isChanged, edit, submit } = form;
  const [typed, setTyped] = useState('');
  const element = useRef(/** @type {HTMLFormElement | null} */ (null));
  const obstacle = obstacleOf(action);
  const isUnchanged = action.current && !isChanged;
  const isConfirmed = typed.trim() === (action.confirmation?.trim() ?? '');
  const isBlocked = Boolean(obstacle) || isBusy || isUnchanged || preview.isPending || !isConfirmed;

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

  const declared = shown.map(({ field }) => field);
  const { faults, details, message } = placeError(error, declared, action.item);
  const fields = shown.flatMap(({ field, input, original }) => {
    const fault = faults.get(field.name);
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
      ${action.preview && html`<${Consequences} preview=${preview.shown} />`}
      ${action.confirmation && html`<${Confirmation} name=${action.confirmation} typed=${typed} onInput=${setTyped} />`}
      ${error && html`<${Failure} error=${error} message=${message} details=${details} onRetry=${onSubmit} />`}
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
    'aria-invalid': fault === undefined ? null : 'true',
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
      <fieldset class=${kind} ...${lock} aria-describedby="${id}-notes" aria-invalid=${attributes['aria-invalid']} tabindex=${fault && -1}>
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
  const text = t('Default: {value}', { value: describeInput(field, fallback) });
  const isDefault = isSame(input, fallback);
  const source =
    isDefault && !field.fallback?.isReplaced ? field.fallback?.source : html`<b>${t('Set by this tenant')}</b>`;
  const reset = html`
    <button type="button" class="text" aria-label=${t('Reset {name}', { name: field.label })} onClick=${() => onInput(fallback)}>
      ${t('Reset')}
    </button>`;
  return html`<p class="source">${text} · ${source} ${!isDefault && reset}</p>`;
}
