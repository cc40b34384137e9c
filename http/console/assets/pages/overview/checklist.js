/** The steps from a new tenant to a working login. */

import { CodeBlock } from '../../components/copy.js';
import { status } from '../../components/display.js';
import { Form } from '../../components/form.js';
import { Card, ExternalLink } from '../../components/layout.js';
import { action } from '../../lib/actions.js';
import { html } from '../../lib/html.js';
import { fill, t } from '../../lib/i18n.js';
import { link } from '../../lib/router.js';
import { allows } from '../../lib/session.js';

/** @typedef {{ title: string, text: Markup, isDone: boolean, button?: Markup, content?: Markup }} Step */

/**
 * Returns the address of the hosted sign-in page, which returns to the tenant's first application.
 * @param {Tenant} tenant
 */
export function signInUrl({ publicUrl, id, settings: { redirectUrls } }) {
  const query = new URLSearchParams({ tenant: id });
  if (redirectUrls[0]) query.set('redirect_uri', redirectUrls[0]);
  return `${publicUrl}/ui/sign-in?${query}`;
}

/** @param {{ tenant: Tenant, stats: Output<'GET /tenant/stats'>, onHide: () => void }} props */
export function Checklist({ tenant, stats, onHide }) {
  const hasLogin = stats.days.some((day) => day.logins + day.signUps > 0);
  const steps = [addressStep(tenant), loginStep(tenant, hasLogin), mailStep(tenant), brandingStep(tenant)];
  const done = steps.filter((step) => step.isDone).length;
  if (stats.users > 0 && done === steps.length) return null;

  const progress = t('{done} of {count} steps done', { done, count: steps.length });
  const actions = stats.users > 0 && html`<button class="ghost small" onClick=${onHide}>${t('Hide')}</button>`;
  return html`
    <${Card} title=${t('Get started')} description=${progress} actions=${actions}>
      <ol class="list checklist">
        ${steps.map(
          ({ title, text, isDone, button, content }) => html`
            <li class=${isDone ? 'complete' : null}>
              <div class="grow"><h3>${title}</h3><p class="hint">${text}</p></div>
              ${isDone ? status('good', t('Complete')) : button}
              ${!isDone && content && html`<div class="step stack">${content}</div>`}
            </li>`,
        )}
      </ol>
    <//>`;
}

/** @type {(tenant: Tenant) => Step} */
function addressStep({ settings }) {
  const [address] = settings.redirectUrls;
  const save = action({
    operation: 'PATCH /tenant',
    role: 'admin',
    label: t('Save address'),
    fields: [
      {
        name: 'settings.redirectUrls',
        label: t('Application URL'),
        type: 'url',
        placeholder: 'http://localhost:5173',
        isRequired: true,
      },
    ],
    body(values) {
      const url = values.settings?.redirectUrls ?? '';
      const origin = /^https?:/.test(url) && URL.canParse(url) ? [new URL(url).origin] : [];
      const allowedOrigins = [...new Set([...settings.allowedOrigins, ...origin])];
      return { settings: { redirectUrls: [url], allowedOrigins } };
    },
    success: t('Users can now sign in to your application.'),
  });
  const applications = html`<a href=${link('applications')}>${t('register it as an application')}</a>`;
  return {
    title: t('Connect your application'),
    text:
      address ??
      fill(t('Users return to this address after they sign in. If it uses OpenID Connect, {link}.'), {
        link: applications,
      }),
    isDone: Boolean(address),
    content: html`<${Form} action=${save} />`,
  };
}

/** @type {(tenant: Tenant, isDone: boolean) => Step} */
function loginStep(tenant, isDone) {
  const step = {
    title: t('Sign in for the first time'),
    text: t('Create an account on the hosted page. It then appears under Users.'),
    isDone,
  };
  if (tenant.settings.redirectUrls.length === 0) return step;
  const code = `<a href="${signInUrl(tenant)}">Sign in</a>

<script type="module">
  // A first test. In production, use an SDK: it adds \`state\` and PKCE.
  const code = new URLSearchParams(location.search).get('code');
  if (code) {
    const response = await fetch('${tenant.publicUrl}/auth/oauth/exchange', {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', 'X-Tenant-ID': '${tenant.id}' },
      body: JSON.stringify({ code }),
    });
    const { user, session } = (await response.json()).data;
    document.body.append(\`Signed in as \${user.email}\`);
  }
</script>`;
  return {
    ...step,
    button: html`<${ExternalLink} href=${signInUrl(tenant)} kind="small">${t('Try it')}<//>`,
    content: html`<p>${t('Paste this code into the page at your address:')}</p><${CodeBlock} code=${code} />`,
  };
}

/** @type {(tenant: Tenant) => Step} */
function mailStep({ mailServer }) {
  const isDone = mailServer !== 'none';
  const setting = html`<code>mail.smtp_url</code>`;
  return {
    title: t('Send mail'),
    text: isDone
      ? t('A mail server is configured.')
      : fill(t('An operator sets {setting} in the configuration. Until then, mails stay in the outbox.'), { setting }),
    isDone,
    button: allows('operator') && html`<a class="button plain small" href=${link('mail')}>${t('Open outbox')}</a>`,
  };
}

/** @type {(tenant: Tenant) => Step} */
function brandingStep({ settings: { mail, branding } }) {
  return {
    title: t('Add your brand'),
    text: t('Show your name, logo and colour on pages and in mails.'),
    isDone: Boolean(mail.brand || branding.logoUrl || branding.primaryColor),
    button: html`<a class="button plain small" href=${link('branding')}>${t('Customize')}</a>`,
  };
}
