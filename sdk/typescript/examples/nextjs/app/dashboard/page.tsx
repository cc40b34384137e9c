import { headers } from 'next/headers';
import { redirect } from 'next/navigation';
import { Suspense } from 'react';

import { auth } from '../../auth';

async function Greeting() {
  const { user } = await auth.authenticate(await headers());
  if (!user) redirect('/auth/login?returnTo=/dashboard');
  return <h1>{`Hello ${user.email}`}</h1>;
}

export default function Dashboard() {
  return <Suspense fallback={<p>Loading…</p>}><Greeting /></Suspense>;
}
