/** Texts: the wording of hosted pages and mails in each language, with a preview. */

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

/** @typedef {Output<'GET /tenant/texts/{language}'>} Saved */

/** The texts that the preview of the sign-in page shows. */
const ON_SIGN_IN =
  /^(sign_in(_title|_lead)?|email|password|forgot_password|passkey_sign_in|magic_link_ask|no_account|sign_up)$/;

/** @param {PageProps} props */
export function Texts(props) {
  // The key loads the list of languages again after one was added.
  return html`<${TextsOfLanguage} key=${props.params.language ?? 'en'} ...${props} />`;
}

/** @param {PageProps} props */
function TextsOfLanguage({ tenant, params: { language = 'en', search = '', cursor } }) {
  const languages = useQuery(request('GET /tenant/texts', {})).data?.languages ?? [];
  const query = useQuery(request('GET /tenant/texts/{language}', { path: { language } }));
  const saved = query.data ?? { language, texts: {}, defaults: {} };
  const texts = { ...saved.defaults, ...saved.texts };
  /** @param {string} key */
  const rank = (key) => (saved.texts[key] ? 0 : ON_SIGN_IN.test(key) ? 1 : 2);
  const keys = Object.keys(texts)
    .filter((key) => `${key} ${texts[key]} ${saved.defaults[key]}`.toLowerCase().includes(search.toLowerCase()))
    .sort((one, other) => rank(one) - rank(other));
  const end = Number(cursor ?? 0) + PAGE_SIZE;
  const page = { totalCount: keys.length, nextCursor: end < keys.length ? String(end) : undefined };
  // English is the value of an absent parameter or setting.
  const choices = languages.map(({ language, name }) => ({ value: language === 'en' ? '' : language, label: name }));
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
    description: t('Removes all your texts in this language.'),
    success: t('Defaults restored.'),
  });
  const needsReview = languages.some((one) => one.language === language && one.needsReview);
  return html`
    <${Page} title=${t('Texts')} lead=${t('The wording of the hosted pages and of emails.')} actions=${actionButton(addLanguage(languages))}>
      ${needsReview && html`<${Notice} tone="warn"><p>${t('Not reviewed by a native speaker.')}</p><//>`}
      <div class="filters">
        <${SearchFilter} label=${t('Search texts')} />
        <${SelectFilter} name="language" label=${t('Language')} choices=${choices} />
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
            content: (key) => html`<${Editor} tenant=${tenant} saved=${saved} name=${key} />`,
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
  // The request would replace the texts of a present language.
  const pattern = `(?!(${present.map(({ language }) => language).join('|')})$)[a-z]{2,3}(-[A-Z][a-z]{3})?(-[A-Z]{2})?`;
  return action({
    operation: 'PUT /tenant/texts/{language}',
    pathOf: ({ local }) => ({ language: local?.language ?? 'nl' }),
    role: 'admin',
    label: t('Add language'),
    icon: 'plus',
    fields: [
      { name: 'local.language', label: t('Language tag'), placeholder: 'nl', pattern, isRequired: true, isHalf: true },
      { name: 'local.name', label: t('Name'), placeholder: 'Nederlands', isRequired: true, isHalf: true },
    ],
    body: ({ local }) => ({ texts: { language_name: local?.name } }),
    next: ({ language }) => link('texts', { language }),
  });
}

/** @param {{ tenant: Tenant, saved: Saved, name: string }} props */
function Editor({ tenant, saved: { language, texts, defaults }, name }) {
  const original = defaults[name] ?? '';
  const current = { local: { text: texts[name] ?? original } };
  const [values, setValues] = useState(current);
  const draft = useDebounced(values.local.text || original);
  const save = action({
    operation: 'PUT /tenant/texts/{language}',
    path: { language },
    role: 'admin',
    label: t('Save'),
    title: name,
    current,
    fields: [
      {
        name: 'local.text',
        label: t('Text'),
        type: 'textarea',
        fallback: { value: original, source: t('Built in'), isReplaced: name in texts },
      },
    ],
    body: ({ local = current.local }) => ({ texts: { ...texts, [name]: local.text ?? undefined } }),
    success: t('Saved {name}.', { name }),
  });
  const page = name.startsWith('mail.') ? 'mail' : ON_SIGN_IN.test(name) && 'sign-in';
  const isValid = (draft.match(/{[^{}]*}/g) ?? []).every((placeholder) => original.includes(placeholder));
  const address = `preview?${new URLSearchParams({
    tenant: tenant.id,
    page: String(page),
    kind: /^mail\.(\w+)\./.exec(name)?.[1] ?? 'verification',
    lang: language,
    texts: JSON.stringify({ [name]: isValid ? draft : original }),
  })}`;
  const preview = page
    ? html`<iframe key=${address} title=${t('Preview')} src=${address} sandbox="allow-same-origin" />`
    : html`<div><p class="hint">${t('Preview')}</p><p>${draft.replaceAll('{brand}', tenant.settings.mail.brand || 'Janua')}</p></div>`;
  return html`<div class="columns"><${Card}><${Form} action=${save} onChange=${setValues} /><//>${preview}</div>`;
}
