/** The routes of `situations.test.js` in Express. */
import { januaMiddleware, requireAuth } from '@janua/sdk/express';
import express from 'express';

const show = ({ visitor }, response) =>
  response.json({ user: visitor.user?.id ?? null, organization: visitor.organization?.id ?? null });

const app = express();
app.set('trust proxy', 'loopback');
app.use(januaMiddleware({ checkInterval: Number(process.env.CHECK_INTERVAL) }));

app.all('/open', show);
app.all('/guarded', (request, ...rest) => requireAuth(...JSON.parse(request.query.with))(request, ...rest), show);
app.get('/headers', (request, response) => response.writeHead(200, JSON.parse(request.query.with)).end());
app.get('/unawaited', ({ visitor }, response) => response.sendStatus(visitor.has('billing:read') ? 200 : 403));
app.get('/client', async ({ visitor }, response) => response.json((await visitor.client.roles.list()).roles.length));
app.get('/resources', async ({ visitor, query }, response) => {
  const resourceIds = JSON.parse(query.with);
  const rights = await visitor.loadPermissions({ resourceIds });
  response.json(resourceIds.filter((id) => rights.has('content:write', id)));
});

app.listen(process.env.PORT);
