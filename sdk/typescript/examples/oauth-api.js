import { JanuaClient } from '@janua/sdk';
import express from 'express';

const janua = new JanuaClient({ baseUrl: process.env.JANUA_URL });
const expected = { issuer: process.env.JANUA_ISSUER, audience: 'https://api.example.com' };

function requireScope(scope) {
  // A route without a scope, or without the parentheses, fails instead of admitting everybody.
  if (typeof scope !== 'string' || !scope) throw new TypeError("Name a scope, as in requireScope('orders:read')");
  return async (request, response, next) => {
    const refuse = (status, error) => response.status(status).set('WWW-Authenticate', `Bearer error="${error}"`).end();
    const token = request.get('Authorization')?.match(/^Bearer +(.*)/i)?.[1] ?? '';
    try {
      request.claims = await janua.verifyOAuthToken(token, expected);
    } catch (error) {
      return error.status === 401 ? refuse(401, 'invalid_token') : next(error);
    }
    return request.claims.scope?.split(' ').includes(scope) ? next() : refuse(403, 'insufficient_scope');
  };
}

const app = express();

app.get('/orders', requireScope('orders:read'), (request, response) => {
  response.json({ orders: [], caller: request.claims.sub });
});

const server = app.listen(process.env.PORT ?? 4000, () => console.log(`http://localhost:${server.address().port}`));
