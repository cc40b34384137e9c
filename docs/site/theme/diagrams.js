// Draws the Mermaid diagrams of a page in the colours of the theme. Only a page with a diagram loads Mermaid.

const diagrams = [...document.querySelectorAll('code.language-mermaid')].map((code) => {
  const figure = Object.assign(document.createElement('div'), { className: 'diagram' });
  code.parentElement.replaceWith(figure);
  return { figure, source: code.textContent };
});

let diagramTheme;

async function drawDiagrams() {
  const theme = document.documentElement.matches('.light, .rust') ? 'neutral' : 'dark';
  if (theme === diagramTheme) return;
  diagramTheme = theme;
  mermaid.initialize({ startOnLoad: false, theme });
  for (const [index, { figure, source }] of diagrams.entries()) {
    figure.innerHTML = (await mermaid.render(`diagram-${theme}-${index}`, source)).svg;
  }
}

if (diagrams.length > 0) {
  const script = Object.assign(document.createElement('script'), { src: `${path_to_root}mermaid.js` });
  script.onload = () => {
    drawDiagrams();
    new MutationObserver(drawDiagrams).observe(document.documentElement, { attributeFilter: ['class'] });
  };
  document.head.append(script);
}
