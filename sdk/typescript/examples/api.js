import { JanuaClient, JanuaError } from '@janua/sdk';
import express from 'express';

const janua = new JanuaClient({ baseUrl: process.env.JANUA_URL, apiKey: process.env.JANUA_SECRET_KEY });

const requireToken = (...required) => async (request, response, next) => {
  const token = request.get('Authorization')?.replace(/^Bearer /i, '') ?? '';
  request.claims = await janua.verifyAccessToken(token);
  if (required.length === 0) return next();
  const granted = await janua.withToken(token).loadPermissions();
  if (request.claims.org && required.every((permission) => granted.has(permission))) return next();
  response.status(403).json({ error: `You need the permission ${required.join(' and ')}` });
};

const app = express();

app.get('/orders', requireToken(), (request, response) => {
  response.json({ orders: [], user: request.claims.sub });
});

app.get('/invoices', requireToken('billing:read'), (request, response) => {
  response.json({ invoices: [], organization: request.claims.org });
});

app.use((error, request, response, next) => {
  if (!(error instanceof JanuaError)) return next(error);
  if (error.status !== 401) return response.status(503).json({ error: 'Try again later' });
  response.status(401).set('WWW-Authenticate', 'Bearer').json({ error: error.message, code: error.code });
});

const server = app.listen(process.env.PORT ?? 4000, () => console.log(`http://localhost:${server.address().port}`));
