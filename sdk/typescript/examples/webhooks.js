import { JanuaError, verifyWebhook } from '@janua/sdk';
import express from 'express';

const app = express();

app.post('/webhooks', express.raw({ type: 'application/json' }), async (request, response) => {
  const event = await verifyWebhook(request.body, request.headers, process.env.JANUA_WEBHOOK_SECRET);
  if (event.type === 'user.created') console.log('Welcome', event.data.object.email);
  if (event.type === 'user.deleted') console.log('Delete the data of', event.data.object.id);
  response.sendStatus(204);
});

app.use((error, request, response, next) => {
  if (!(error instanceof JanuaError)) return next(error);
  response.status(400).json({ error: error.message });
});

app.listen(process.env.PORT ?? 4000);
