import { JanuaProvider, SignedIn, SignedOut, useJanua, useUser } from '@janua/sdk/react';

function Home() {
  const janua = useJanua();
  return (
    <main>
      <h1>Home</h1>
      <button onClick={() => janua.signInWithRedirect({ returnTo: '/dashboard' })}>Sign in</button>
    </main>
  );
}

function Dashboard() {
  const janua = useJanua();
  const { user } = useUser();
  return (
    <main>
      <h1>Hello {user?.email}</h1>
      <button onClick={() => janua.auth.logout()}>Sign out</button>
    </main>
  );
}

const { VITE_JANUA_URL, VITE_JANUA_TENANT_ID } = import.meta.env;

export default function App() {
  return (
    <JanuaProvider baseUrl={VITE_JANUA_URL} tenantId={VITE_JANUA_TENANT_ID} watchSession>
      <SignedOut><Home /></SignedOut>
      <SignedIn><Dashboard /></SignedIn>
    </JanuaProvider>
  );
}
