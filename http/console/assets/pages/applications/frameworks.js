/** Frameworks and products, with the instructions that connect them. The guides have longer examples. */

/**
 * A framework with an SDK. A `callback` is a path on its server, which also needs a secret key.
 * @typedef {object} Framework
 * @property {string} name
 * @property {string} [callback]
 * @property {string} [install]
 * @property {(tenant: Tenant, url: string) => Record<string, string>} files the code, by the name of its file
 */

export const SDK_CALLBACK = '/auth/callback';

const NPM = 'npm install "$(npm pack --silent CHECKOUT/sdk/typescript)"';

/** A page with the elements of the SDKs. The middleware serves their script. */
const PAGE = `<script type="module" src="/auth/elements.js"></script>
<janua-organization-switcher></janua-organization-switcher>
<janua-user-button></janua-user-button>`;

/** @type {Framework[]} */
export const FRAMEWORKS = [
  {
    name: 'Next.js',
    callback: SDK_CALLBACK,
    install: NPM,
    files: () => ({
      'proxy.ts': `import { createAuth } from '@janua/sdk/server';
import { NextResponse } from 'next/server';

export default createAuth().middleware(async (request, visitor) => {
  // A webhook has no session. Its route verifies the signature.
  if (new URL(request.url).pathname === '/webhooks') return NextResponse.next();
  await visitor.guard();
  return NextResponse.next();
});

export const config = { matcher: '/((?!_next/static/|_next/image$|favicon[.]ico$).*)' };`,
      'app/page.tsx': `import type {} from '@janua/sdk/react'; // the types of the elements

export default function Home() {
  return (
    <header>
      <script type="module" src="/auth/elements.js" async />
      <janua-organization-switcher />
      <janua-user-button />
    </header>
  );
}`,
      'app/webhooks/route.ts': `import { JanuaError, verifyWebhook } from '@janua/sdk';

export async function POST(request: Request) {
  try {
    const event = await verifyWebhook(await request.blob(), request.headers, process.env.JANUA_WEBHOOK_SECRET!);
    console.log('Received', event.type);
    return new Response(null, { status: 204 });
  } catch (error) {
    if (error instanceof JanuaError) return new Response(error.message, { status: 400 });
    throw error;
  }
}`,
    }),
  },
  {
    name: 'Express',
    callback: SDK_CALLBACK,
    install: `${NPM} express`,
    files: (_, url) => ({
      'server.mjs': `import { januaMiddleware, requireAuth } from '@janua/sdk/express';
import express from 'express';

const PAGE = \`${PAGE}\`;

const app = express();
app.use(januaMiddleware());
app.get('/', requireAuth(), (request, response) => response.send(PAGE));
app.listen(${new URL(url).port || 4000});`,
    }),
  },
  {
    name: 'React',
    install: NPM,
    files: ({ publicUrl, id }) => ({
      'src/App.tsx': `import { JanuaProvider, SignedIn, useUser } from '@janua/sdk/react';

const Hello = () => <h1>Hello {useUser().user?.email}</h1>;

export default () => (
  <JanuaProvider baseUrl="${publicUrl}" tenantId="${id}">
    <janua-organization-switcher />
    <janua-user-button />
    <SignedIn><Hello /></SignedIn>
  </JanuaProvider>
);`,
    }),
  },
  {
    name: 'FastAPI',
    callback: SDK_CALLBACK,
    install: 'pip install "CHECKOUT/sdk/python[fastapi]"',
    files: () => ({
      'main.py': `from fastapi import Depends, FastAPI
from fastapi.responses import HTMLResponse
from janua.fastapi import JanuaMiddleware, require_auth

PAGE = """${PAGE}"""

app = FastAPI()
app.add_middleware(JanuaMiddleware)

@app.get("/")
async def home(user=Depends(require_auth())):
    return HTMLResponse(PAGE)`,
    }),
  },
  {
    name: 'Django',
    callback: SDK_CALLBACK,
    install: 'pip install "CHECKOUT/sdk/python[django]"',
    files: () => ({
      'settings.py': 'MIDDLEWARE += ["janua.django.JanuaMiddleware"]',
      'urls.py': `from django.http import HttpResponse
from django.urls import path
from janua.django import require_auth

PAGE = """${PAGE}"""

@require_auth()
def home(request):
    return HttpResponse(PAGE)

urlpatterns = [path("", home)]`,
    }),
  },
  {
    name: 'HTML',
    files: ({ publicUrl, id }, url) => ({
      'index.html': `<a href="${publicUrl}/ui/sign-in?${new URLSearchParams({ tenant: id, redirect_uri: url })}">Sign in</a>

<script type="module">
  // A first test. In production, use an SDK: it adds \`state\` and PKCE.
  const code = new URLSearchParams(location.search).get('code');
  if (code) {
    const response = await fetch('${publicUrl}/auth/oauth/exchange', {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', 'X-Tenant-ID': '${id}' },
      body: JSON.stringify({ code }),
    });
    const { user, session } = (await response.json()).data;
    document.body.append(\`Signed in as \${user.email}\`);
  }
</script>`,
    }),
  },
];

/**
 * A product with OpenID Connect. `callback` follows its URL.
 * @typedef {object} Product
 * @property {string} name
 * @property {string} callback
 * @property {BodyOf<'POST /clients'>} [settings]
 * @property {(values: { issuer: string, id: string, secret: string, url: string }) => Record<string, string>} files
 */

/** @type {Product[]} */
export const PRODUCTS = [
  {
    name: 'Grafana',
    callback: '/login/generic_oauth',
    files: ({ issuer, id, secret, url }) => ({
      'grafana.ini': `[server]
root_url = ${url}

[auth.generic_oauth]
enabled = true
client_id = ${id}
client_secret = ${secret}
scopes = openid email profile groups
auth_url = ${issuer}/oauth/authorize
token_url = ${issuer}/oauth/token
api_url = ${issuer}/oauth/userinfo
use_pkce = true
use_refresh_token = true`,
    }),
  },
  {
    name: 'Gitea',
    callback: '/user/oauth2/janua/callback',
    settings: { username: 'id', defaultScopes: ['profile', 'email', 'groups'] },
    files: ({ issuer, id, secret }) => ({
      'app.ini': '[oauth2_client]\nENABLE_AUTO_REGISTRATION = true\nUSERNAME = preferred_username',
      Terminal: `gitea admin auth add-oauth --name janua --provider openidConnect \\
  --key ${id} --secret ${secret} \\
  --auto-discover-url ${issuer}/.well-known/openid-configuration`,
    }),
  },
  {
    name: 'oauth2-proxy',
    callback: '/oauth2/callback',
    files: ({ issuer, id, secret, url }) => ({
      'oauth2-proxy.cfg': `provider = "oidc"
oidc_issuer_url = "${issuer}"
client_id = "${id}"
client_secret = "${secret}"
redirect_url = "${url}/oauth2/callback"
code_challenge_method = "S256"
insecure_oidc_skip_nonce = false`,
    }),
  },
];
