import { januaMiddleware, requireAuth } from '@janua/sdk/express';
import escape from 'escape-html';
import express from 'express';

const app = express();
app.use(januaMiddleware());

app.get('/', (request, response) => {
  response.send('<h1>Home</h1><a href="/auth/login?returnTo=/dashboard">Sign in</a>');
});

app.get('/dashboard', requireAuth(), (request, response) => {
  response.send(`<h1>Hello ${escape(request.visitor.user.email)}</h1>
    <form method="post" action="/auth/logout"><button>Sign out</button></form>`);
});

app.get('/billing', requireAuth('billing:read'), (request, response) => {
  response.send('<h1>Billing</h1>');
});

app.listen(process.env.PORT ?? 4000);
