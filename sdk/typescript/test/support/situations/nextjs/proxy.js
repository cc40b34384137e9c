import { NextResponse } from 'next/server';

import { argumentOf, auth } from './auth.js';

export default auth.middleware(
  async (request, visitor) => {
    if (new URL(request.url).pathname !== '/guarded') return NextResponse.next();
    return (await visitor.guard(...argumentOf(request))) ?? NextResponse.next();
  },
  (request) => ({ clientAddress: request.headers.get('X-Forwarded-For') }),
);
