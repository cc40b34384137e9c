import { createAuth } from '@janua/sdk/server';

export const auth = createAuth({ checkInterval: Number(process.env.CHECK_INTERVAL) });

export const argumentOf = (request) => JSON.parse(new URL(request.url).searchParams.get('with'));
