/**
 * The screenshots of the documentation, by the name of their file in `docs/images`.
 *
 * Each function receives a new `Scene`, repeats the steps of its guide with the guide's values, and returns the picture.
 */

import { readFileSync } from 'node:fs';

import { LOOKS, serveStylesheet } from './looks.mjs';
import { createBackup, picture, seed } from './seed.mjs';
import { PASSWORD, serve, until } from './server.mjs';
import { ROOT } from './texts.mjs';

const PUBLIC_URL = 'https://id.example.com';
const ADA = { email: 'ada@example.com', firstName: 'Ada', lastName: 'Quill', emailVerified: true };

/** Returns a shot that begins in the console of an empty node. */
const inConsole = (take, options) => async (scene) => {
  await scene.start(options);
  return take(scene);
};

/** Returns a shot of a page of the sample tenant, with the navigation. */
const ofSample = (routeOf, { colorScheme = 'light', viewport, ...options } = {}) =>
  inConsole(async (scene) => {
    const data = await seed(scene.node, 'acme');
    await createBackup(scene.node);
    await scene.page.emulateMedia({ colorScheme });
    await scene.visitor.open(`${data.tenant.id}/${routeOf(data)}`);
    return scene.shootWindow(viewport);
  }, options);

/** Returns a shot of the dialog that the buttons of a page open. */
const ofDialog = (route, buttons, values = {}) =>
  inConsole(async (scene) => {
    await scene.open(route, ...buttons);
    await scene.fill(values);
    return scene.shootDialog();
  });

/** Returns a shot of one card with settings. */
const ofCard = (route, title, values) =>
  inConsole(async (scene) => {
    await scene.open(route);
    await scene.visitor.fill(scene.visitor.card(title), values);
    return scene.shootCard(title);
  });

const ofFramework = (name) =>
  ofDialog('applications', ['Connect application', name], {
    'Application URL': 'http://localhost:4100',
    Name: 'My app',
  });

const ofProvider = (name, clientId) =>
  inConsole(async (scene) => {
    scene.publicUrl = PUBLIC_URL;
    await scene.open('sign-in/providers');
    await scene.click('Enable', scene.visitor.row(name));
    await scene.fill({ 'Client ID': clientId, 'Client secret': 'the-client-secret' });
    return scene.shootDialog();
  });

/** Returns a shot of the sign-in page in a look of the guide for branding. */
const ofLook = (name) =>
  inConsole(async (scene) => {
    const github = { enabled: true, clientId: 'acme', clientSecret: 'the-client-secret' };
    const branding = { stylesheetUrl: await serveStylesheet(LOOKS[name]) };
    await scene.api('PATCH /tenant', { settings: { mail: { brand: 'Acme' }, oauth: { github }, branding } });
    await scene.visit(`${scene.url}/ui/sign-in`, { width: 1120, height: 720 });
    await scene.page.locator('[name=email]').blur();
    return scene.page.screenshot();
  });

/** README.md, docs/console.md, the tutorial and the development server. */
const INTRODUCTION = {
  'console-overview': ofSample(() => 'overview'),
  'console-users': ofSample(() => 'users'),
  'console-user': ofSample(({ user }) => `users/${user.id}`),
  'console-cluster': ofSample(() => 'cluster', {
    colorScheme: 'dark',
    viewport: { width: 1280, height: 880 },
    isCluster: true,
    settings: { 'cluster.shards': 16 },
  }),
  'console-connect': ofDialog('applications', ['Connect application']),
  'console-saml': inConsole(async (scene) => {
    scene.publicUrl = PUBLIC_URL;
    await scene.open(`organizations/${await createOrganization(scene)}/single-sign-on`, 'Add SAML connection');
    await scene.click('Add SAML connection', scene.dialog);
    await scene.visitor.button('Done').waitFor();
    return scene.shootDialog();
  }),
  'console-plan': inConsole(async (scene) => {
    const wiki = { name: 'Wiki', firstParty: true, redirectUris: ['https://wiki.example.com/callback'] };
    await scene.api('PUT /tenant/configuration', { source: 'git', clients: { wiki } });
    const document = { source: 'git', groups: { editors: {} }, clients: { wiki: { ...wiki, name: 'Handbook' } } };
    await scene.open('configuration');
    await scene.fill({ Document: JSON.stringify(document) });
    await scene.click('Show plan');
    return scene.shootPage(scene.visitor.card('Plan of changes'));
  }),
  'console-backup': ofDialog('backups', ['Create first backup'], { 'I have stored the key': true }),
  'sign-in': inConsole(async (scene) => {
    const github = { enabled: true, clientId: 'acme', clientSecret: 'the-client-secret' };
    await scene.api('PATCH /tenant', { settings: { mail: { brand: 'Acme' }, oauth: { github } } });
    const viewport = { width: 1120, height: 700 };
    await scene.visit(`${scene.url}/ui/sign-in`, viewport);
    return scene.shootWindow(viewport);
  }),
  'tutorial-connect': inConsole(async (scene) => {
    await scene.open('applications', 'Connect application', 'Express');
    await scene.fill({ 'Application URL': 'http://localhost:4100' });
    await scene.click('Connect');
    return scene.shootDialog(scene.dialog.locator('.copy-field', { hasText: 'JANUA_APP_KEY' }));
  }),
  'tutorial-outbox': inConsole(async (scene) => {
    await scene.node.send('POST /auth/register', { email: ADA.email, password: PASSWORD });
    await until('the email is in the outbox', async () =>
      JSON.stringify(await scene.node.api('GET /admin/outbox')).includes(ADA.email),
    );
    await scene.open('email');
    return scene.shootPage();
  }),
  async 'development-server'(scene) {
    await scene.startDevServer();
    await scene.open('users');
    return scene.shootWindow();
  },
  elements: shootElements,
  'b2b-application': shootExample,
};

/** docs/guides, by the name of the guide. */
const GUIDES = {
  django: ofFramework('Django'),
  express: ofFramework('Express'),
  fastapi: ofFramework('FastAPI'),
  nextjs: ofFramework('Next.js'),
  react: ofFramework('React'),
  'google-login': ofProvider('Google', 'example.apps.googleusercontent.com'),
  'microsoft-login': ofProvider('Microsoft', '00000000-0000-0000-0000-000000000000'),
  'access-keys': ofCard('sign-in/tokens', 'Access keys', { 'Allow access keys': true }),
  mfa: ofCard('sign-in/security', 'Multi-factor authentication (MFA)', { 'Required for everyone': true }),
  usernames: ofCard('sign-in/registration', 'Usernames', { 'Users too': true }),
  hooks: ofDialog('hooks', ['Add hook'], { 'Endpoint URL': 'https://api.example.com/hooks/registration' }),
  'oauth2-proxy': ofDialog('applications', ['Connect application', 'oauth2-proxy'], {
    'Application URL': 'http://localhost:4180',
  }),
  smtp: ofDialog('email/delivery', ['Set up SMTP'], {
    Host: 'smtp.example.com',
    Username: 'USER',
    Password: 'PASSWORD',
    'Email sender': 'hello@example.com',
  }),
  ldap: ofDialog('ldap', ['Connect directory', 'Active Directory'], {
    Name: 'Corp',
    'Server URLs': 'ldaps://dc1.corp.example',
    'Bind DN': 'janua@corp.example',
    'Bind password': 'the-bind-password',
    'Base DN of users': 'ou=people,dc=corp,dc=example',
    'Base DN of groups': 'ou=groups,dc=corp,dc=example',
    'No, users can edit their own': true,
    'Enable now': false,
  }),
  branding: inConsole(async (scene) => {
    const links = { termsUrl: 'https://example.com/terms', privacyUrl: 'https://example.com/privacy' };
    const settings = { mail: { brand: 'Acme' }, branding: { primaryColor: '#0b6e4f', ...links } };
    await scene.api('PATCH /tenant', { settings });
    await scene.page.setViewportSize({ width: 1280, height: 1200 });
    await scene.visitor.reload();
    await scene.open('branding');
    await scene.page.frameLocator('iframe').getByText('Acme').first().waitFor();
    return scene.shootPage(scene.visitor.card('Preview'));
  }),
  'look-editorial': ofLook('editorial'),
  'look-terminal': ofLook('terminal'),
  'look-playful': ofLook('playful'),
  'custom-claims': inConsole(async (scene) => {
    await scene.api('POST /users', ADA);
    const claims = [
      { name: 'plan', value: "has(user.appMetadata.plan) ? user.appMetadata.plan : 'free'" },
      {
        name: 'role',
        value: "'admins' in user.groups ? 'Admin' : 'Viewer'",
        in: ['idToken', 'userinfo'],
        scope: 'profile',
      },
    ];
    const redirectUris = ['https://wiki.example.com/callback'];
    const { id } = await scene.api('POST /clients', { name: 'Wiki', clientId: 'wiki', redirectUris, claims });
    await scene.open(`applications/${id}/claims`);
    await scene.fill({ 'Check a user': ADA.email });
    await scene.visitor.see('"Viewer"');
    return scene.shootPage();
  }),
  'forward-auth': inConsole(async (scene) => {
    scene.publicUrl = PUBLIC_URL;
    const forwardAuth = { origin: 'https://wiki.example.com' };
    const { id } = await scene.api('POST /clients', { name: 'Wiki', clientId: 'wiki', forwardAuth, access: { allow: null } });
    await scene.open(`applications/${id}/proxy`);
    return scene.shootPage(scene.visitor.card('Configuration of the proxy'));
  }),
  impersonation: inConsole(async (scene) => {
    await scene.api('PATCH /tenant', { settings: { impersonation: { enabled: true } } });
    const { id } = await scene.api('POST /users', ADA);
    await scene.visitor.reload();
    await scene.open(`users/${id}`, 'Impersonate');
    await scene.fill({ Reason: 'Ticket 4711', Duration: '15' });
    return scene.shootDialog();
  }),
  'import-from-keycloak': inConsole(async (scene) => {
    const origin = 'https://shop.example.com';
    const shop = { name: 'Shop', redirectUris: [`${origin}/`], redirectPatterns: [`${origin}/*`] };
    await scene.api('PUT /tenant/configuration', { source: 'keycloak', clients: { shop } });
    const query = { client_id: 'shop', response_type: 'code', scope: 'openid', redirect_uri: `${origin}/callback` };
    await scene.node.send(`GET /tenants/default/oauth/authorize?${new URLSearchParams(query)}`);
    await scene.open(`applications/${(await scene.api('GET /clients/shop')).id}`);
    return scene.shootCard('Redirect URIs');
  }),
  'prepare-groups': inConsole(async (scene) => {
    const { id } = await scene.api('POST /groups', { name: 'staff' });
    for (const person of [ADA, { email: 'noah@example.com', firstName: 'Noah', lastName: 'Berg' }]) {
      await scene.api(`PUT /groups/${id}/members/${(await scene.api('POST /users', person)).id}`);
    }
    await scene.open(`groups/${id}/members`);
    return scene.shootPage();
  }),
  saml: inConsole(async (scene) => {
    await scene.open(`organizations/${await createOrganization(scene)}/single-sign-on`, 'Create setup link');
    await scene.fill({ 'Email address': 'it@acme.example' });
    return scene.shootDialog();
  }),
  'token-exchange': inConsole(async (scene) => {
    const [from, to] = ['https://notes.example.com/mcp', 'https://files.example.com'];
    await scene.api('POST /resource-servers', { name: 'Notes', identifier: from, scopes: [{ name: 'notes:read' }] });
    await scene.api('POST /resource-servers', { name: 'Files', identifier: to, scopes: [{ name: 'files:read' }] });
    const { id } = await scene.api('POST /clients', {
      name: 'Notes',
      grantTypes: ['urn:ietf:params:oauth:grant-type:token-exchange'],
      exchanges: [{ from, to, scopes: ['files:read'] }],
    });
    await scene.open(`applications/${id}/delegation`);
    return scene.shootPage(scene.visitor.card('Token exchange'));
  }),
  webhooks: inConsole(async (scene) => {
    await scene.open('webhooks', 'Create webhook');
    await scene.fill({ 'Endpoint URL': 'http://127.0.0.1:4000/webhooks' });
    for (const event of ['user.created', 'user.deleted']) await scene.dialog.getByLabel(event).check();
    return scene.shootDialog();
  }),
  'workload-identity': inConsole(async (scene) => {
    await scene.api('POST /trusted-issuers', { issuer: 'https://kubernetes.default.svc.cluster.local' });
    const service = { name: 'Billing', clientId: 'billing', grantTypes: ['client_credentials'] };
    await scene.open(`applications/${(await scene.api('POST /clients', service)).id}/delegation`, 'Add workload');
    await scene.fill({ 'Subject in tokens': 'system:serviceaccount:shop:billing' });
    return scene.shootDialog();
  }),
};

/** docs/operations. */
const OPERATIONS = {
  'operations-tenants': inConsole(async (scene) => {
    await scene.node.createTenant('acme', 'Acme');
    await scene.page.setViewportSize({ width: 1440, height: 800 });
    await scene.open('tenants');
    return scene.shootPage();
  }),
  'operations-replicas': ofDialog('cluster', ['Set replicas'], {
    'Read replicas': '1',
    'Leader zones': 'eu-central-1a',
  }),
};

export const SHOTS = { ...INTRODUCTION, ...GUIDES, ...OPERATIONS };

async function createOrganization(scene) {
  const owner = await scene.api('POST /users', ADA);
  return (await scene.api('POST /organizations', { name: 'Acme', slug: 'acme', ownerId: owner.id })).id;
}

/** Serves pages beside the elements and the session of an owner. Returns the URL. */
function serveElements(pages) {
  const organizations = ['Acme', 'Globex', 'Initech'].map((name) => ({ id: name, name, logo: `/${name.toLowerCase()}.png` }));
  const session = {
    user: { ...ADA, avatar: '/ada.png' },
    organization: organizations[0],
    organizations,
    permissions: ['*'],
    accountUrl: '/ui/account',
  };
  const files = {
    ...pages,
    ...Object.fromEntries(['ada', 'acme', 'globex', 'initech'].map((name) => [`/${name}.png`, ['image/png', picture(name)]])),
    '/auth/session': ['application/json', JSON.stringify(session)],
    '/auth/elements.js': ['text/javascript', readFileSync(`${ROOT}sdk/python/src/janua/_web/elements.js`)],
  };
  return serve((request, response) => {
    const [type, content] = files[request.url.split('?')[0]] ?? ['text/plain', ''];
    response.setHeader('Content-Type', type).end(content);
  });
}

/** Shows the projects page of the B2B example, with the open organization switcher. */
async function shootExample(scene) {
  const example = `${ROOT}sdk/typescript/examples/b2b`;
  const projects = [
    ['Website relaunch', 'Ada Quill'],
    ['Mobile app', 'Omar Haddad'],
    ['Partner portal', 'Mateo Silva'],
    ['Spring campaign', 'Amara Okafor'],
    ['Security audit', 'Zoe Adams'],
    ['New office', 'Chloe Martin'],
  ].map(([name, firstName], index) => ({ name, lead: { firstName }, isFinished: index > 3 }));
  const page = (await import(`${example}/pages.js`)).projects({ name: 'Acme' }, projects, {});
  const url = await serveElements({
    '/': ['text/html', page],
    '/style.css': ['text/css', readFileSync(`${example}/public/style.css`)],
  });
  await scene.visit(url, { width: 1100, height: 550 });
  await scene.page.addStyleTag({ content: 'body { font-family: "Liberation Sans" }' });
  await scene.page.getByRole('button', { name: 'Organization' }).click();
  return scene.page.screenshot({ animations: 'disabled' });
}

/** Shows the elements of the SDKs in two frames: the user's menu in light, and the organizations in dark. */
async function shootElements(scene) {
  const frame = (scheme) => `<!doctype html><script type="module" src="/auth/elements.js"></script>
    <body style="margin: 0 1rem; font: 1rem 'Liberation Sans'">
    <style>:root { color-scheme: ${scheme}; background: light-dark(#f6f7f9, #121212) }</style>
    <header style="display: flex; align-items: center; gap: 1rem; height: 4rem; border-bottom: 1px solid #8884">
      <span>Dashboard</span><span style="margin-right: auto">Billing</span>
      <janua-organization-switcher></janua-organization-switcher><janua-user-button></janua-user-button>
    </header>`;
  const frames = ['light', 'dark'].map((name) => `<iframe src="/${name}" style="flex: 1; border: 0"></iframe>`);
  const url = await serveElements({
    '/': ['text/html', `<!doctype html><body style="display: flex; height: 100vh; margin: 0">${frames.join('')}`],
    '/light': ['text/html', frame('light')],
    '/dark': ['text/html', frame('dark')],
  });
  await scene.visit(url, { width: 840, height: 360 });
  const [, light, dark] = scene.page.frames();
  // A menu closes when it loses the focus, so the second click must not move the focus.
  for (const [one, name] of [
    [light, 'Account'],
    [dark, 'Organization'],
  ]) {
    await one.evaluate(() => (HTMLElement.prototype.focus = () => {}));
    await one.getByRole('button', { name }).dispatchEvent('click');
    await one.getByRole('menu').waitFor();
  }
  return scene.page.screenshot({ animations: 'disabled' });
}
