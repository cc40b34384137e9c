import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import test from 'node:test';

import ts from 'typescript';

import { outdatedFiles } from '../scripts/comments.mjs';
import { server } from './support/node.js';

test('the comments have the scopes and errors of the OpenAPI document', async () => {
  const outdated = (await outdatedFiles(await server.service.openapi())).map(({ url }) => url.pathname);
  assert.deepEqual(outdated, [], 'run `npm run generate`');
});

test('every public method has a comment, and that of a request names its scope and errors', async () => {
  const methods = await publicMethods();
  const incomplete = methods.filter((method) => {
    const comment = method.jsDoc?.[0].getText() ?? '';
    const isOperation = method.getSourceFile().fileName.includes('/resources/') && method.type.getText() !== 'string';
    return !(isOperation ? /needs.*@throws/s : /\w/).test(comment);
  });
  assert.ok(methods.length > 300);
  assert.deepEqual(
    incomplete.map((method) => `${method.getSourceFile().fileName}: ${method.name.text}`),
    [],
  );
});

/** Returns the declarations of the exported functions, and of the methods of all types to which an export leads. */
async function publicMethods() {
  const { exports } = JSON.parse(await readFile('package.json', 'utf8'));
  const entries = Object.values(exports).map((entry) => entry.types);
  const program = ts.createProgram(entries, { module: ts.ModuleKind.NodeNext, noLib: true, types: [] });
  const checker = program.getTypeChecker();
  const found = new Set();
  const follow = (symbol) => {
    const target = symbol?.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
    target?.declarations?.filter((one) => !/node_modules|\.gen\./.test(one.getSourceFile().fileName)).forEach(visit);
  };
  const visit = (node) => {
    const isHidden = ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier;
    if (found.has(node) || isHidden || ts.isConstructorDeclaration(node)) return;
    found.add(node);
    if (ts.isTypeReferenceNode(node)) follow(checker.getSymbolAtLocation(node.typeName));
    ts.forEachChild(node, visit);
  };
  for (const entry of entries) {
    checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(entry))).forEach(follow);
  }
  const kinds = [ts.isFunctionDeclaration, ts.isMethodDeclaration, ts.isMethodSignature, ts.isGetAccessor];
  // A type without `export` describes an argument, such as the response of Express.
  const isExported = (node) => ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Export;
  return [...found].filter((node) => kinds.some((isKind) => isKind(node)) && [node, node.parent].some(isExported));
}
