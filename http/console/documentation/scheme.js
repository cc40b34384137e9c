// Runs before the first paint. The colour scheme is that of the console.
document.documentElement.dataset.scheme = localStorage.getItem('janua.scheme') ?? '';
// Prism must not highlight by itself, because it writes markup.
window.Prism = { manual: true };
