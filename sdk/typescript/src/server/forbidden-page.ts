import type { OrganizationName, SessionUser, TenantLook } from '../elements/source.js';

/** The reason for a guard's 403. The message says what the visitor can do. */
export interface Denial {
  code: string;
  message: string;
}

/** The content of the page for 403. */
export interface ForbiddenPage {
  denial: Denial;
  /** The tenant's branding. Without it, the page is neutral. */
  look?: TenantLook;
  user?: SessionUser;
  organization?: OrganizationName;
  /** Targets of the buttons that change the session. A visitor with a token has none. */
  logoutUrl?: string;
  switchUrl?: string;
}

/** The panel of the hosted pages. */
const STYLE = `
:root { color-scheme: light dark; --accent: #2f5bd8; --on-accent: #fff; --link: light-dark(#2f5bd8, #8fabff); }
* { box-sizing: border-box; margin: 0; }
body { display: grid; place-items: center; min-height: 100dvh; padding: 2rem 1rem; font: .875rem/1.5 system-ui, sans-serif;
  color: light-dark(#16181d, #eceef2); background: light-dark(#f7f8fa, #101217); }
main { display: grid; gap: .5rem; width: 100%; max-width: 25rem; padding: 2rem; text-align: center; overflow-wrap: anywhere;
  border: 1px solid light-dark(#e5e7eb, #2b303a); border-radius: 1rem; background: light-dark(#fff, #1a1d24);
  box-shadow: 0 1px 2px rgb(16 24 40 / .04), 0 12px 32px -4px rgb(16 24 40 / .1); }
h1 { font-size: 1.25rem; font-weight: 650; letter-spacing: -.02em; }
img { height: 2rem; max-width: 11rem; object-fit: contain; vertical-align: top; }
.brand { margin-bottom: .5rem; font-size: 1rem; font-weight: 650; }
.on-light { border-radius: 2px; background: light-dark(transparent, #fff); box-shadow: 0 0 0 .375rem light-dark(transparent, #fff); }
.lead, footer { color: light-dark(#5b616e, #a3a9b6); }
.lead { margin-bottom: 1rem; }
.button { padding: .5625rem; font-weight: 550; text-decoration: none; color: var(--on-accent); background: var(--accent);
  border: 1px solid light-dark(rgb(0 0 0 / .08), rgb(255 255 255 / .16)); border-radius: .5rem; }
.button + .button { color: inherit; background: none; border-color: light-dark(#d2d6dd, #3d434f); }
footer { margin: 1rem -2rem -2rem; padding: 1rem 2rem; border-top: 1px solid light-dark(#e5e7eb, #2b303a); }
form { display: flex; flex-wrap: wrap; justify-content: center; gap: 0 1rem; }
form > * { padding: .25rem 0; font: inherit; color: var(--link); text-decoration: underline; background: none; border: 0; cursor: pointer; }
`;

/** Returns the default page for a guard's 403. It has no script. */
export function renderForbiddenPage(page: ForbiddenPage): string {
  const { denial, look, organization } = page;
  const needsUpgrade = denial.code === 'feature_not_enabled' && organization;
  const title = needsUpgrade ? 'Upgrade your plan' : 'No access';
  const upgradeUrl = needsUpgrade && look?.upgradeUrl;
  const colors = look?.colors;
  const theme = colors && `--accent: ${colors.accent}; --on-accent: ${colors.onAccent}; --link: ${colors.link}`;
  return `<!doctype html>
<html lang="en"${theme ? ` style="${escape(theme)}"` : ''}>
<meta name="viewport" content="width=device-width">
<title>${escape(look?.name ? `${title} – ${look.name}` : title)}</title>
<style>${STYLE}</style>
<main>
${look ? brand(look) : ''}
<h1>${title}</h1>
<p class="lead">${escape(denial.message)}</p>
${upgradeUrl ? `<a class="button" href="${escape(upgradeUrl)}">Upgrade</a>` : ''}
<a class="button" href="/">Back to the home page</a>
${footer(page)}
</main>`;
}

function brand({ name, logoUrl, darkLogoUrl }: TenantLook): string {
  if (!logoUrl) return `<p class="brand">${escape(name)}</p>`;
  const dark = darkLogoUrl && escape(darkLogoUrl.replaceAll(' ', '%20'));
  const source = dark ? `<source srcset="${dark}" media="(prefers-color-scheme: dark)">` : '';
  // A logo for light pages may be invisible on a dark one.
  const image = `<img${dark ? '' : ' class="on-light"'} src="${escape(logoUrl)}" alt="${escape(name)}">`;
  return `<p class="brand"><picture>${source}${image}</picture></p>`;
}

function footer({ user, organization, logoutUrl, switchUrl }: ForbiddenPage): string {
  if (!user) return '';
  const place = organization ? ` in ${organization.name}` : '';
  const link = switchUrl ? `<a href="${escape(switchUrl)}">Switch organization</a>` : '';
  const button = '<button>Use another account</button>';
  const form = logoutUrl ? `<form method="post" action="${escape(logoutUrl)}">${link}${button}</form>` : '';
  return `<footer><p>${escape(`Signed in as ${user.email ?? user.username ?? user.id}${place}`)}</p>${form}</footer>`;
}

function escape(text: string): string {
  return text.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}
