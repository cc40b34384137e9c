/** Branding: the tenant's look, beside a preview of the sign-in page and of a mail. */

import { useState } from 'preact/hooks';

import { actionButton, actionCard, Card, ExternalLink, FormCard, Page } from '../../components/index.js';
import { action, html, language, linkWith, request, send, t, useDebounced } from '../../lib/index.js';
import { signInUrl } from '../overview/overview.js';
import { placesOf, saveSection } from './section.js';

/** @type {FieldOf<'PATCH /tenant'>[]} */
const FIELDS = [
  { name: 'settings.mail.brand', label: t('Name'), placeholder: 'Janua' },
  { name: 'settings.branding.primaryColor', label: t('Colour'), type: 'color', placeholder: '#2f5bd8' },
  { name: 'settings.branding.logoUrl', label: t('Logo URL'), type: 'url', placeholder: 'https://' },
  { name: 'settings.branding.darkLogoUrl', label: t('Logo URL for dark mode'), type: 'url', placeholder: 'https://' },
  { name: 'settings.branding.faviconUrl', label: t('Favicon URL'), type: 'url', placeholder: 'https://' },
  { name: 'settings.branding.termsUrl', label: t('Terms URL'), type: 'url', placeholder: 'https://' },
  { name: 'settings.branding.privacyUrl', label: t('Privacy policy URL'), type: 'url', placeholder: 'https://' },
  { name: 'settings.branding.upgradeUrl', label: t('URL for plan upgrades'), type: 'url', placeholder: 'https://' },
  {
    name: 'settings.branding.stylesheetUrl',
    label: t('Stylesheet URL'),
    type: 'url',
    placeholder: 'https://',
    hint: t('The preview here omits it. Save, and open the sign-in page to see it.'),
  },
];

export const brandingPlaces = () => placesOf({ title: t('Brand'), fields: FIELDS });

const DEFAULTS = { settings: { branding: null, mail: { brand: null } } };

const restoreDefaults = action({
  operation: 'PATCH /tenant',
  role: 'admin',
  label: t('Restore defaults'),
  isDestructive: true,
  description: t('Removes name, logos, colour, stylesheet and links.'),
  body: () => DEFAULTS,
  async run(_, idempotencyKey) {
    await send(request('PATCH /tenant', { body: DEFAULTS }), { idempotencyKey });
    for (const scheme of ['light', 'dark', 'favicon']) {
      await send(request('DELETE /tenant/logos/{scheme}', { path: { scheme } }));
    }
  },
  success: t('Defaults restored.'),
});

const uploadLogo = action({
  operation: 'PUT /tenant/logos/{scheme}',
  pathOf: ({ local }) => ({ scheme: local?.scheme ?? 'light' }),
  role: 'admin',
  label: t('Upload logo'),
  icon: 'upload',
  initial: { local: { scheme: 'light' } },
  fields: [
    { name: 'image', label: t('File'), type: 'image', hint: t('PNG, JPEG or WebP, up to 128 KiB.'), isRequired: true },
    {
      name: 'local.scheme',
      label: t('Background'),
      type: 'select',
      choices: [
        { value: 'light', label: t('Light') },
        { value: 'dark', label: t('Dark') },
      ],
    },
  ],
  body: ({ image }) => ({ image }),
  async run({ image, local: { scheme } }) {
    const { url } = await send(request('PUT /tenant/logos/{scheme}', { path: { scheme }, body: { image } }));
    const branding = scheme === 'dark' ? { darkLogoUrl: url } : { logoUrl: url };
    await send(request('PATCH /tenant', { body: { settings: { branding } } }));
  },
  success: t('Logo uploaded.'),
});

/** @param {PageProps} props */
export function Branding({ tenant, params }) {
  const [{ settings }, setValues] = useState(/** @type {Values} */ (tenant));
  const page = params.preview === 'mail' ? 'mail' : 'sign-in';
  const scheme = params.scheme === 'dark' ? 'dark' : 'light';
  const address = useDebounced(previewUrl(settings, { tenant: tenant.id, page, scheme }));

  const save = saveSection(tenant, { title: t('Brand'), fields: FIELDS, showsDefaults: false });
  const switches = html`
    ${segments('preview', page, { 'sign-in': t('Page'), mail: t('Email') })}
    ${segments('scheme', scheme, { light: t('Light'), dark: t('Dark') })}`;
  const actions = html`
    <${ExternalLink} href=${signInUrl(tenant)}>${t('Open sign-in page')}<//>
    ${actionButton(uploadLogo)}`;
  // A new frame for each address keeps the previews out of the browser's history.
  return html`
    <${Page} title=${t('Branding')} lead=${t('The look of the hosted pages and of emails.')} actions=${actions}>
      <div class="columns">
        <div class="stack">
          <${FormCard} action=${save} onChange=${setValues} />
          ${actionCard(t('Danger zone'), [restoreDefaults])}
        </div>
        <${Card} title=${t('Preview')} actions=${switches} kind="preview">
          <iframe key=${address} title=${t('Preview')} src=${address} sandbox="allow-same-origin" />
        <//>
      </div>
    <//>`;
}

/**
 * Returns the address of the preview. An incomplete value shows the default until it is valid.
 * @param {Values} settings
 * @param {{ tenant: string, page: string, scheme: string }} view
 */
function previewUrl({ mail, branding }, view) {
  const valid = (/** @type {string} */ url) =>
    /^(https:\/\/.|http:\/\/(localhost|127\.0\.0\.1)[:/])/.test(url) && URL.canParse(url) ? url : '';
  const query = new URLSearchParams({
    ...view,
    lang: language,
    brand: mail.brand ?? '',
    logoUrl: valid(branding.logoUrl),
    darkLogoUrl: valid(branding.darkLogoUrl),
    primaryColor: /^#[\da-f]{6}$/i.test(branding.primaryColor) ? branding.primaryColor : '',
  });
  return `preview?${query}`;
}

/**
 * Links that set a parameter of the address.
 * @param {string} name
 * @param {string} selected
 * @param {Record<string, string>} labels
 */
function segments(name, selected, labels) {
  return html`
    <div class="segments">
      ${Object.entries(labels).map(
        ([value, label]) =>
          html`<a href=${linkWith({ [name]: value })} aria-current=${value === selected || null}>${label}</a>`,
      )}
    </div>`;
}
