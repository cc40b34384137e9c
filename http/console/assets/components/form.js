/** The form of an action: input, errors, retries and the `curl` command. */

import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';

import {
  actionId,
  ApiError,
  fill,
  findDraft,
  html,
  newIdempotencyKey,
  obstacleOf,
  outage,
  perform,
  readForm,
  refresh,
  registerForm,
  requestOf,
  session,
  t,
  toCurl,
  useStore,
} from '../lib/index.js';
import { CopyButton } from './display.js';
import { FormField } from './fields.js';
import { Card } from './layout.js';
import { showToast } from './overlays.js';
import { Failure } from './states.js';

/**
 * Keeps the input of a form and submits it.
 * @param {Action} action
 * @param {(result: any) => void} [onDone]
 */
function useForm(action, onDone) {
  const id = actionId(action);
  const [draft] = useState(() => findDraft(id, session.administrator?.id));
  const [edits, setEdits] = useState(draft?.edits ?? {});
  const [error, setError] = useState(/** @type {ApiError | undefined} */ (undefined));
  const [isBusy, setBusy] = useState(false);
  const attempt = useRef(draft?.attempt);
  const form = readForm(action, edits);

  const secrets = form.shown.filter(({ field }) => field.type === 'password').map(({ field }) => field.name);
  const storable = Object.fromEntries(Object.entries(edits).filter(([name]) => !secrets.includes(name)));
  const hasSecret = secrets.some((name) => edits[name]);
  useLayoutEffect(() =>
    registerForm(id, () => ({ edits: storable, attempt: hasSecret ? undefined : attempt.current })),
  );

  async function submit() {
    if (form.error) return setError(form.error);
    // Invariant: a retry of the same input sends the same key, so the action takes effect once.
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
      onDone?.(result);
    } catch (failure) {
      if (!(failure instanceof ApiError)) throw failure;
      if (failure.code === 'precondition_failed') {
        attempt.current = undefined;
        await refresh();
      }
      setError(failure);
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
 * @param {(result: any) => void} [props.onDone]
 * @param {() => void} [props.onCancel] adds the button "Cancel"
 * @param {(values: Values) => void} [props.onChange]
 * @param {Markup} [props.children] content above the fields
 */
export function Form({ action, onDone, onCancel, onChange, children }) {
  useStore(outage);
  const { shown, values, submitted, error, isBusy, isChanged, edit, submit } = useForm(action, onDone);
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

  const details = error?.details ?? [];
  const unplaced = details.filter((detail) => !shown.some(({ field }) => isAbout(detail, field)));
  const fields = shown.map(({ field, input }) => {
    const fault = details.find((detail) => isAbout(detail, field))?.message;
    const onInput = (/** @type {unknown} */ input) => edit(field.name, input);
    return html`<${FormField} key=${field.name} field=${field} input=${input} fault=${fault} onInput=${onInput} />`;
  });
  const kind = action.isDestructive ? 'danger' : isUnchanged ? 'plain' : '';
  return html`
    <form ref=${element} onSubmit=${onSubmit} aria-busy=${isBusy}>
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
