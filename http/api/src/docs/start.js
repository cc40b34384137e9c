/** Starts Swagger UI on the page /docs, and connects it to the header, the navigation and the dialog "Authorize". */

/** Longer code is not highlighted, because each token costs an element. */
const MAX_HIGHLIGHTED_LENGTH = 50_000;
const JSON_TOKEN = /("(?:[^"\\]|\\.)*":?|-?\d[\d.eE+-]*|true|false|null)/;

const dialog = document.querySelector('dialog');

function element(name, properties, ...children) {
  const created = Object.assign(document.createElement(name), properties);
  created.append(...children);
  return created;
}

/** Filters the operations by tag, method, path and summary. Swagger UI itself compares only the tag. */
function filterOperations(tags, phrase) {
  const words = phrase.toLowerCase().split(/\s+/);
  const matches = (tag) => (entry) => {
    const parts = [tag, entry.get('method'), entry.get('path'), entry.getIn(['operation', 'summary'])];
    const text = parts.join(' ').toLowerCase();
    return words.every((word) => text.includes(word));
  };
  return tags
    .map((group, tag) => group.update('operations', (entries) => entries.filter(matches(tag))))
    .filter((group) => group.get('operations').size > 0);
}

/** Removes the marks of inline code from a text that the page does not render as Markdown. */
const plain = (text) => text.replaceAll('`', '');

/** "Execute" sends the example of every parameter. An optional one shows it in its description instead. */
function moveOptionalExamples(operation) {
  for (const parameter of operation.parameters ?? []) {
    const example = parameter.example ?? parameter.schema.example;
    const texts = [parameter.schema.description];
    if (!parameter.required && example !== undefined) {
      texts.push(`Example: \`${example}\``);
      delete parameter.example;
      delete parameter.schema.example;
    }
    parameter.description = texts.filter(Boolean).join('\n\n');
  }
}

/**
 * Returns the access token of the session that a response starts or renews. Only such a response has a refresh token.
 * Without that condition, the page would also take the access token of a provider such as Google.
 */
function findAccessToken(body) {
  const session = body?.data?.session ?? body?.data;
  return session?.refreshToken && session.accessToken;
}

function authorizeByResponse(response) {
  const token = findAccessToken(response.body);
  if (token) {
    const field = dialog.querySelector('[name=accessToken]');
    field.value = token;
    field.oninput();
  }
  return response;
}

/** Adds a field for each credential to the dialog. A script cannot send a cookie of its choice, so that has none. */
function addCredentialFields(ui, schemes) {
  const button = document.querySelector('.authorize');
  button.onclick = () => dialog.showModal();
  for (const [name, scheme] of Object.entries(schemes).filter(([, scheme]) => scheme.in !== 'cookie')) {
    const field = element('input', { name, autocomplete: 'off', autocapitalize: 'off', spellcheck: false });
    field.oninput = () => {
      const value = field.value.trim();
      if (value) ui.preauthorizeApiKey(name, value);
      else ui.authActions.logout([name]);
      button.textContent = ui.authSelectors.authorized().size > 0 ? 'Authorized' : 'Authorize';
    };
    const hint = element('small', {}, plain(scheme.description));
    document.getElementById('_credentials').append(element('label', {}, element('strong', {}, name), hint, field));
  }
}

/** Lists the tags in the navigation, and follows links within the page. Swagger UI reads the URL only at its start. */
function addNavigation(ui, tags) {
  const items = tags.map(({ name }) => element('li', {}, element('a', { href: `#/${name}` }, name)));
  document.getElementById('_tags').append(...items);
  addEventListener('click', (event) => {
    const link = event.target.closest(':is(nav, article) a[href^="#/"]');
    if (!link) return;
    event.preventDefault();
    document.querySelector('.contents').togglePopover(false);
    ui.layoutActions.updateFilter('');
    ui.layoutActions.parseDeepLinkHash(link.hash);
    // Swagger UI scrolls only to an element that it creates, and the target may already exist.
    ui.layoutActions.clearScrollTo();
    const [, tag, operation] = link.hash.split('/');
    const id = operation ? `operations-${tag}-${operation}` : `operations-tag-${tag}`;
    requestAnimationFrame(() => document.getElementById(id)?.scrollIntoView());
  });
}

/** Copies the code above a button. `navigator.clipboard` would need HTTPS or localhost. */
function copyCode({ currentTarget: button }) {
  getSelection().selectAllChildren(button.previousElementSibling);
  button.textContent = document.execCommand('copy') ? 'Copied' : 'Selected';
  setTimeout(() => (button.textContent = 'Copy'), 2000);
}

/** Returns the plugin that replaces parts of Swagger UI. */
function plugin({ React }) {
  const h = React.createElement;
  const details = (summary, ...content) => h('details', {}, h('summary', {}, summary), ...content);
  const nothing = () => null;

  function Layout({ getComponent, specSelectors, layoutSelectors, layoutActions }) {
    const part = (name, properties) => h(getComponent(name, true), properties);
    const filter = layoutSelectors.currentFilter();
    return h(
      'div',
      { className: 'swagger-ui' },
      details(
        'Tenants, credentials, errors, pagination and limits',
        part('Markdown', { source: specSelectors.info().get('description') }),
      ),
      h('h2', {}, 'Endpoints'),
      h('input', {
        type: 'search',
        'aria-label': 'Filter the endpoints',
        placeholder: 'Filter by method, path or summary',
        value: filter === true ? '' : filter,
        onChange: (event) => layoutActions.updateFilter(event.target.value),
      }),
      part('errors'),
      specSelectors.taggedOperations().size > 0 ? part('operations') : h('p', {}, 'No endpoint matches this filter.'),
      part('Models'),
    );
  }

  /** Shows code as the documentation site does. Swagger UI's own colours cannot follow the scheme. */
  function SyntaxHighlighter({ language, children }) {
    const kind = (token) => (token.endsWith(':') ? 'property' : token.startsWith('"') ? 'string' : 'number');
    const mark = (text, index) =>
      index % 2 ? h('span', { key: index, className: `token ${kind(text)}` }, text) : text;
    const isHighlighted = language === 'json' && children?.length < MAX_HIGHLIGHTED_LENGTH;
    const code = isHighlighted ? children.split(JSON_TOKEN).map(mark) : children;
    return h(
      'div',
      { className: 'code', 'data-language': language },
      h('pre', { tabIndex: 0 }, h('code', {}, code)),
      h('button', { className: 'copy', 'aria-live': 'polite', onClick: copyCode }, 'Copy'),
    );
  }

  /** Shows the response to "Execute" first, and then the request. */
  function LiveResponse({ response, getComponent, getConfigs, specSelectors, path, method }) {
    const { status, headers, text, body, message } = response.toJS();
    const request = specSelectors.mutatedRequestFor(path, method);
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${[value].flat().join(', ')}`);
    const content = { content: text, contentType: headers['content-type'], url: request.get('url'), headers };
    return h(
      'div',
      { className: 'live-response' },
      h(
        'p',
        { role: 'status' },
        h('strong', { className: status < 400 ? 'succeeded' : 'failed' }, status ? `Status ${status}` : message),
        findAccessToken(body) && 'Later requests send the access token of this session.',
      ),
      text && h(getComponent('responseBody'), { ...content, getConfigs, getComponent }),
      status && details('Response headers', h(SyntaxHighlighter, {}, lines.join('\n'))),
      h(getComponent('curl', true), { request }),
    );
  }

  /** Collapses each documented response. Most operations have about ten, each with an example. */
  const collapse = (Response) => (properties) => {
    const description = plain(properties.response.get('description') ?? '');
    const summary = [h('strong', { key: 'code' }, properties.code), description];
    return h('tr', {}, h('td', {}, details(summary, h('table', {}, h('tbody', {}, h(Response, properties))))));
  };

  /** Names a control that Swagger UI leaves without a label, for screen readers. */
  const label = (name) => (Control) => (properties) =>
    h('label', {}, h('span', { className: 'unseen' }, name(properties)), h(Control, properties));

  return {
    fn: { opsFilter: filterOperations },
    components: {
      Layout,
      SyntaxHighlighter,
      liveResponse: LiveResponse,
      // Swagger UI puts this link inside a button, which screen readers do not support.
      DeepLink: ({ text }) => h('span', {}, text),
      authorizeOperationBtn: nothing,
      CopyToClipboardBtn: nothing,
      clear: nothing,
    },
    wrapComponents: {
      response: collapse,
      // Only a named schema can be collapsed. Otherwise each field would need a click to show its type.
      ModelCollapse: (Collapse) => (properties) => (properties.title ? h(Collapse, properties) : properties.children),
      RequestBodyEditor: label(() => 'Request body'),
      JsonSchemaForm: label(({ description }) => description),
      ExamplesSelect: label(() => 'Example'),
    },
    statePlugins: {
      layout: {
        // Unlike Swagger UI's animation, this leaves room for the header.
        wrapActions: { scrollToElement: () => (target) => target.scrollIntoView() },
        wrapSelectors: {
          // A filter opens the tags, so that its matches are visible.
          isShown:
            (isShown, { layoutSelectors }) =>
            (_, key, fallback) =>
              (key[0] === 'operations-tag' && layoutSelectors.currentFilter()?.length > 0) || isShown(key, fallback),
        },
      },
    },
  };
}

async function start() {
  const spec = await (await fetch('openapi.json')).json();
  for (const operation of Object.values(spec.paths).flatMap(Object.values)) {
    operation.summary = plain(operation.summary);
    moveOptionalExamples(operation);
  }
  // The policy of the page allows only its own server. The URL is absolute, so that a copied curl command works.
  spec.servers = [{ url: new URL('.', location).href.slice(0, -1) }];
  const ui = SwaggerUIBundle({
    spec,
    dom_id: '#docs',
    deepLinking: true,
    docExpansion: 'none',
    defaultModelsExpandDepth: 0,
    defaultModelExpandDepth: 2,
    filter: true,
    tryItOutEnabled: true,
    responseInterceptor: authorizeByResponse,
    presets: [SwaggerUIBundle.presets.apis],
    plugins: [plugin],
    layout: 'Layout',
  });
  addCredentialFields(ui, spec.components.securitySchemes);
  addNavigation(ui, spec.tags);
}

start();
