import { createAuth } from '@janua/sdk/server';

export const auth = createAuth();
