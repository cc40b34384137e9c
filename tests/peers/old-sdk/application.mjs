// An application with the middleware of the last release. `tests/long/old-release` installs that SDK.
import { januaMiddleware, requireAuth } from '@janua/sdk/express';
import express from 'express';

const app = express();
// Each request reaches Janua, and no retry hides a failure.
app.use(januaMiddleware({ checkInterval: 0, maxRetries: 0, timeout: 30_000 }));

const describe = ({ visitor }, response) => response.json({ id: visitor.user.id });
app.get('/me', requireAuth(), describe);
app.get('/content', requireAuth('content:read'), describe);
app.get('/billing', requireAuth('billing:write'), describe);

// The middleware skips a refresh shortly after another one.
app.get('/refresh', requireAuth(), async ({ visitor }, response) => {
  const before = visitor.claims.jti;
  await visitor.refresh();
  response.append('Set-Cookie', visitor.headers.getSetCookie());
  response.json({ hasNewToken: visitor.claims.jti !== before });
});

const server = app.listen(0, '127.0.0.1', () => {
  console.log(JSON.stringify({ event: 'listening', port: server.address().port }));
});
