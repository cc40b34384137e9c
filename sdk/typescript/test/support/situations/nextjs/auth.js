import { createAuth } from '@janua/sdk/server';

export const auth = createAuth({
  checkInterval: Number(process.env.CHECK_INTERVAL),
  acceptClients: process.env.ACCEPT_CLIENTS?.split(','),
  allowTokensWithoutClient: process.env.ALLOW_TOKENS_WITHOUT_CLIENT === '1',
});

export const argumentOf = (request) => JSON.parse(new URL(request.url).searchParams.get('with'));
