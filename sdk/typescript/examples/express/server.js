import { januaMiddleware, requireAuth } from '@janua/sdk/express';
import escape from 'escape-html';
import express from 'express';

const HEADER = `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>My app</title>
<script type="module" src="/auth/elements.js"></script>
<style>
  :root { color-scheme: light dark; font: 1rem/1.5 system-ui, sans-serif; }
  body { max-width: 60rem; margin: 0 auto; padding: 0 1rem; }
  header { display: flex; align-items: center; gap: 1rem; height: 4rem; border-bottom: 1px solid #8884; }
  header a { color: inherit; font-weight: 500; text-decoration: none; }
  janua-organization-switcher { margin-left: auto; }
  janua-signed-in:not(:defined) { display: none; }
</style>
<header>
  <a href="/dashboard">Dashboard</a>
  <janua-signed-in permission="billing:read"><a href="/billing">Billing</a></janua-signed-in>
  <janua-organization-switcher></janua-organization-switcher>
  <janua-user-button></janua-user-button>
</header>`;

const page = (title) => `${HEADER}<main><h1>${escape(title)}</h1></main>`;

const app = express();
app.set('trust proxy', 'loopback'); // a reverse proxy on this machine reports the visitor's IP address
app.use(januaMiddleware());

app.get('/', (request, response) => {
  response.send(page('Home'));
});

app.get('/dashboard', requireAuth(), (request, response) => {
  response.send(page(`Hello ${request.visitor.user.email}`));
});

app.get('/billing', requireAuth('billing:read'), (request, response) => {
  response.send(page('Billing'));
});

app.get('/me', requireAuth(), (request, response) => {
  response.json(request.visitor.user);
});

app.listen(process.env.PORT ?? 4100);
