/** Texts: the wording of the hosted pages in each language. Emails use the same editor. */

import { useState } from 'preact/hooks';

import {
  actionButton,
  actionCard,
  Card,
  Form,
  FormCard,
  Notice,
  Page,
  PAGE_SIZE,
  SearchFilter,
  SelectFilter,
  status,
  table,
} from '../../components/index.js';
import { action, html, link, request, t, useDebounced, useQuery } from '../../lib/index.js';
import { saveSection } from './section.js';

/**
 * @typedef {Output<'GET /tenant/texts/{language}'>} Saved
 * @typedef {Output<'GET /tenant/texts'>['languages']} Languages
 * @typedef {Pick<Field, 'label' | 'type'> & { key: string }} TextField
 */

/** The texts that the preview of the sign-in page shows. */
const ON_SIGN_IN =
  /^(sign_in(_title|_lead)?|email|password|forgot_password|passkey_sign_in|magic_link_ask|no_account|sign_up)$/;

/** @param {PageProps} props */
export function Texts(props) {
  // The key loads the list of languages again after one was added.
  return html`<${TextsOfLanguage} key=${props.params.language ?? 'en'} ...${props} />`;
}

/** @param {string} language */
export function useTexts(language) {
  const languages = useQuery(request('GET /tenant/texts', {})).data?.languages ?? [];
  const query = useQuery(request('GET /tenant/texts/{language}', { path: { language } }));
  const saved = query.data ?? { language, texts: {}, defaults: {} };
  return { languages, query, saved, texts: { ...saved.defaults, ...saved.texts } };
}

/**
 * English is the value of an absent parameter or setting.
 * @param {Languages} languages
 */
function languageChoices(languages) {
  return languages.map(({ language, name }) => ({ value: language === 'en' ? '' : language, label: name }));
}

/** @param {Languages} languages */
export function languageFilter(languages) {
  return html`<${SelectFilter} name="language" label=${t('Language')} choices=${languageChoices(languages)} />`;
}

/** @type {(text: string, tenant: Tenant) => string} */
export const withBrand = (text, { settings }) => text.replaceAll('{brand}', () => settings.mail.brand || 'Janua');

/** @param {PageProps} props */
function TextsOfLanguage({ tenant, params: { language = 'en', search = '', cursor } }) {
  const { languages, query, saved, texts } = useTexts(language);
  /** @param {string} key */
  const rank = (key) => (saved.texts[key] ? 0 : ON_SIGN_IN.test(key) ? 1 : 2);
  const keys = Object.keys(texts)
    .filter((key) => !key.startsWith('mail.'))
    .filter((key) => `${key} ${texts[key]} ${saved.defaults[key]}`.toLowerCase().includes(search.toLowerCase()))
    .sort((one, other) => rank(one) - rank(other));
  const end = Number(cursor ?? 0) + PAGE_SIZE;
  const page = { totalCount: keys.length, nextCursor: end < keys.length ? String(end) : undefined };
  const choices = languageChoices(languages);
  const { locale } = tenant.settings.mail;
  const regional = choices.some(({ value }) => value === locale) ? [] : [{ value: locale, label: locale }];
  const setDefault = saveSection(tenant, {
    title: t('Default language'),
    showsDefaults: false,
    fields: [
      { name: 'settings.mail.locale', label: t('Language'), type: 'select', choices: [...choices, ...regional] },
    ],
  });
  const remove = action({
    operation: 'DELETE /tenant/texts/{language}',
    path: { language },
    role: 'admin',
    label: t('Restore defaults'),
    isDestructive: true,
    description: t('Removes all your texts in this language, also those of emails.'),
    success: t('Defaults restored.'),
  });
  /** @param {string} key */
  const editor = (key) => {
    const fields = [{ key, label: t('Text'), type: 'textarea' }];
    const preview = ON_SIGN_IN.test(key) ? { page: 'sign-in' } : undefined;
    return html`<${TextEditor} tenant=${tenant} saved=${saved} name=${key} fields=${fields} preview=${preview} />`;
  };
  const needsReview = languages.some((one) => one.language === language && one.needsReview);
  return html`
    <${Page} title=${t('Texts')} lead=${t('The wording of the hosted pages.')} actions=${actionButton(addLanguage(languages))}>
      ${needsReview && html`<${Notice} tone="warn"><p>${t('Not reviewed by a native speaker.')}</p><//>`}
      <div class="filters">
        <${SearchFilter} label=${t('Search texts')} />
        ${languageFilter(languages)}
      </div>
      <${Card}>
        ${table({
          query: { ...query, data: query.data && page },
          rows: query.data && keys.slice(end - PAGE_SIZE, end),
          columns: [
            {
              label: t('Text'),
              cell: (key) => html`${texts[key]} ${saved.texts[key] && status('good', t('Changed'))}`,
            },
            { label: t('Key'), cell: (key) => html`<code>${key}</code>` },
          ],
          details: {
            id: (key) => key,
            content: editor,
          },
          filters: ['search'],
          empty: { icon: 'search', text: t('Nothing matches your search.') },
        })}
      <//>
      <${FormCard} action=${setDefault} />
      ${actionCard(t('Danger zone'), [remove])}
    <//>`;
}

/** @param {{ language: string }[]} present */
function addLanguage(present) {
  return action({
    operation: 'PUT /tenant/texts/{language}',
    pathOf: ({ local }) => ({ language: local?.language ?? 'nl' }),
    role: 'admin',
    label: t('Add language'),
    icon: 'plus',
    fields: [
      {
        name: 'local.language',
        label: t('Language tag'),
        placeholder: 'nl',
        pattern: '[a-z]{2,3}(-[A-Z][a-z]{3})?(-[A-Z]{2})?',
        taken: present.map(({ language }) => language),
        isRequired: true,
        isHalf: true,
      },
      { name: 'local.name', label: t('Name'), placeholder: 'Nederlands', isRequired: true, isHalf: true },
    ],
    body: ({ local }) => ({ texts: { language_name: local?.name } }),
    next: ({ language }) => link('texts', { language }),
  });
}

/** @type {(text: string) => string[]} */
const placeholdersOf = (text) => [...new Set(text.match(/{[^{}]*}/g))];

/**
 * One form for some texts, beside a preview of its input.
 * @param {{ tenant: Tenant, saved: Saved, name: string, fields: TextField[], preview?: Record<string, string> }} props
 */
export function TextEditor({ tenant, saved: { language, texts, defaults }, name, fields, preview }) {
  const entries = fields.map((field, index) => {
    const original = defaults[field.key] ?? '';
    const known = placeholdersOf(original).concat(field.key === 'mail.invitation.subject' ? ['{organization}'] : []);
    return { ...field, index, original, known };
  });
  const current = { local: entries.map(({ key, original }) => texts[key] ?? original) };
  const [values, setValues] = useState(current);
  const save = action({
    operation: 'PUT /tenant/texts/{language}',
    path: { language },
    role: 'admin',
    label: t('Save'),
    title: fields[0]?.key,
    current,
    fields: entries.map(({ key, label, type, index, original, known }) => ({
      name: /** @type {const} */ (`local.${index}`),
      sentAs: `texts.${key}`,
      label,
      type,
      hint: known.length > 0 && t('Placeholders: {names}', { names: known.join(', ') }),
      fallback: key in texts ? { value: original, source: t('Built in'), isReplaced: true } : undefined,
    })),
    body({ local = {} }) {
      const changed = entries.filter(({ index }) => index in local);
      return {
        texts: { ...texts, ...Object.fromEntries(changed.map(({ key, index }) => [key, local[index] ?? undefined])) },
      };
    },
    success: t('Saved {name}.', { name }),
  });

  // A text with a wrong placeholder shows its default until it is valid.
  const drafts = entries.map(({ key, index, original, known }) => {
    const draft = values.local[index] || original;
    const text = placeholdersOf(draft).every((placeholder) => known.includes(placeholder)) ? draft : original;
    return { key, text, isSaved: text === current.local[index] };
  });
  const unsaved = Object.fromEntries(drafts.filter(({ isSaved }) => !isSaved).map(({ key, text }) => [key, text]));
  const query = new URLSearchParams({ ...preview, tenant: tenant.id, lang: language, texts: JSON.stringify(unsaved) });
  const address = useDebounced(`preview?${query}`);
  const shown = preview
    ? html`<iframe key=${address} title=${t('Preview')} src=${address} sandbox="allow-same-origin" />`
    : html`<div><p class="hint">${t('Preview')}</p><p>${withBrand(drafts[0]?.text ?? '', tenant)}</p></div>`;
  return html`<div class="columns"><${Card}><${Form} action=${save} onChange=${setValues} /><//>${shown}</div>`;
}
