/**
 * Writes scope and errors of an operation into the comment of the method that calls it.
 *
 * The last paragraph of such a comment is generated. The text before it stays; a new method receives the summary.
 */
import { readdir, readFile } from 'node:fs/promises';

import ts from 'typescript';

const SOURCE = new URL('../src/', import.meta.url);
const GENERATED = /\n\n`[A-Z]+ \/\S*`\sneeds\s.*/s;

/** The codes that the comment of `JanuaError` lists for all methods. */
const COMMON = codesIn((await readFile(new URL('errors.ts', SOURCE), 'utf8')).match(/The common codes.*?\*\//s)[0]);

/** Returns the URL and the new text of each file whose comments differ from the OpenAPI document. */
export async function outdatedFiles(document) {
  const files = [];
  for (const name of await readdir(new URL('resources', SOURCE))) {
    const url = new URL(`resources/${name}`, SOURCE);
    const source = ts.createSourceFile(name, await readFile(url, 'utf8'), ts.ScriptTarget.Latest, true);
    const members = source.statements.filter(ts.isClassDeclaration).flatMap((type) => type.members);
    let { text } = source;
    for (const method of members.filter(ts.isMethodDeclaration).reverse()) {
      const comment = commentOf(method, document);
      if (comment) text = text.slice(0, method.getStart(source, true)) + comment + text.slice(method.getStart());
    }
    if (text !== source.text) files.push({ url, text });
  }
  return files;
}

function commentOf(method, document) {
  const [, verb, path] = method.body.getText().match(/(?<!\.url\()'([A-Z]+) (\/\S*)'/) ?? [];
  const operation = document.paths[path]?.[verb.toLowerCase()];
  if (!operation) return undefined;
  const written = ts.getTextOfJSDocComment(method.jsDoc?.[0].comment)?.replace(GENERATED, '');
  const scope = operation.description.match(/Needs (.*?) Counts in/)[1];
  const lines = [
    ...(written?.split('\n') ?? wrap(operation.summary.replace(/\.?$/, '.'))),
    '',
    ...wrap(`\`${verb} ${path}\` needs ${scope}`),
    ...wrap(`@throws JanuaError with ${errorsOf(path, operation, document)}.`),
  ];
  return ['/**', ...lines.map((line) => `   * ${line}`.trimEnd()), '   */', '  '].join('\n');
}

function errorsOf(path, { responses }, { components }) {
  if (path.startsWith('/scim/v2/')) return 'the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`';
  const codes = Object.entries(responses)
    .filter(([status]) => status >= '400')
    .flatMap(([, response]) => codesIn((components.responses[response.$ref?.split('/').pop()] ?? response).description))
    .filter((code) => !COMMON.includes(code) || (code === '`resource_not_found`' && path.includes('{')));
  return codes.length > 0 ? `${codes.join(', ')} or a common code` : 'a common code';
}

function codesIn(text) {
  return text.match(/`\w+`/g) ?? [];
}

/** Splits a text into lines that fit 120 columns in a comment. */
function wrap(text) {
  return text.match(/\S.{0,114}(?= |$)/g);
}
