// Runs before the first paint. The colour scheme is that of the console.
document.documentElement.dataset.scheme = localStorage.getItem('janua.scheme') ?? '';

addEventListener('click', (event) => {
  if (!event.target.closest('button.scheme')) return;
  const { dataset } = document.documentElement;
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  const next = (dataset.scheme || system) === 'dark' ? 'light' : 'dark';
  dataset.scheme = next === system ? '' : next;
  localStorage.setItem('janua.scheme', dataset.scheme);
});

// Prism must not highlight by itself, because it writes markup.
window.Prism = { manual: true };
