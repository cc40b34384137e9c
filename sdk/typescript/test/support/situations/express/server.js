/** The routes of `situations.test.js` in Express. */
import { januaMiddleware, requireAuth } from '@janua/sdk/express';
import express from 'express';

const show = ({ visitor }, response) =>
  response.json({ user: visitor.user?.id ?? null, organization: visitor.organization?.id ?? null });

const app = express();
app.set('trust proxy', 'loopback');
app.use(
  januaMiddleware({
    checkInterval: Number(process.env.CHECK_INTERVAL),
    acceptClients: process.env.ACCEPT_CLIENTS?.split(','),
    allowTokensWithoutClient: process.env.ALLOW_TOKENS_WITHOUT_CLIENT === '1',
  }),
);

app.all('/open', show);
app.all('/guarded', (request, ...rest) => requireAuth(...JSON.parse(request.query.with))(request, ...rest), show);
app.all('/staff', requireAuth({ group: 'staff' }), show);
app.all('/staff-typo', requireAuth({ group: 'no-such-group' }), show);
app.all('/paid', requireAuth({ feature: 'app:reports' }), show);
app.all('/paid-billing', requireAuth('billing:read', { feature: 'app:reports' }), show);
app.all('/statement', async (request, response) => {
  await request.visitor.guard('billing:read');
  show(request, response);
});
app.get('/headers', (request, response) => response.writeHead(200, JSON.parse(request.query.with)).end());
app.get('/unawaited', ({ visitor }, response) => response.sendStatus(visitor.has('billing:read') ? 200 : 403));
app.get('/client', async ({ visitor }, response) => response.json((await visitor.client.roles.list()).roles.length));
app.get('/resources', async ({ visitor, query }, response) => {
  const resourceIds = JSON.parse(query.with);
  const rights = await visitor.loadPermissions({ resourceIds });
  response.json(resourceIds.filter((id) => rights.has('content:write', id)));
});

app.listen(process.env.PORT);
