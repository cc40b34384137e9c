import { headers } from 'next/headers';
import { redirect } from 'next/navigation';

import { auth } from '../../auth.js';

export default async function Dashboard() {
  const { user } = await auth.authenticate(await headers());
  if (!user) redirect('/auth/login?returnTo=/dashboard');
  return (
    <main>
      <h1>{`Hello ${user.email}`}</h1>
      <form method="post" action="/auth/logout"><button>Sign out</button></form>
    </main>
  );
}
