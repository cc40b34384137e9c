import { januaMiddleware, requireAuth } from '@janua/sdk/express';
import express from 'express';

const app = express();
app.use(januaMiddleware());

app.get('/orders', requireAuth(), ({ visitor }, response) => {
  response.json({ orders: [], user: visitor.user.id });
});

app.get('/invoices', requireAuth('billing:read'), ({ visitor }, response) => {
  response.json({ invoices: [], organization: visitor.accessKey?.organizationId ?? visitor.organization.id });
});

const server = app.listen(process.env.PORT ?? 4000, () => console.log(`http://localhost:${server.address().port}`));
