export default function Home() {
  return (
    <main>
      <h1>Home</h1>
      <a href="/auth/login?returnTo=/dashboard">Sign in</a>
    </main>
  );
}
