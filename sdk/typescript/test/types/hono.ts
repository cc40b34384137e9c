/** The example of the README. Compiled with `--strict` by `types.test.js`. */
import { createAuth, type Visitor } from '@janua/sdk/server';
import { Hono } from 'hono';

const app = new Hono<{ Bindings: { visitor: Visitor } }>();
app.get('/', async (c) => {
  await c.env.visitor.guard();
  return c.text(`Hello, ${c.env.visitor.user?.email}`);
});

export default { fetch: createAuth().middleware((request, visitor) => app.fetch(request, { visitor })) };
