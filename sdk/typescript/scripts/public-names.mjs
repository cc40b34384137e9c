/**
 * Prints the public names of the package as JSON, for `.ci/breaks`.
 * Each name is a path, such as `["@janua/sdk", "JanuaClient", "users", "list"]`.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import ts from 'typescript';

const PROJECT = join(import.meta.dirname, '..');
const SOURCES = join(PROJECT, 'src');

/** @type {{ name: string, exports: Record<string, { default: string }> }} */
const manifest = JSON.parse(readFileSync(join(PROJECT, 'package.json'), 'utf8'));
const { config } = ts.readConfigFile(join(PROJECT, 'tsconfig.json'), ts.sys.readFile);
const { fileNames, options } = ts.parseJsonConfigFileContent(config, ts.sys, PROJECT);
const program = ts.createProgram(fileNames, options);
const checker = program.getTypeChecker();

/**
 * False for the declarations of libraries, and for generated ones: `.ci/breaks` compares those in the OpenAPI document.
 * @param {ts.Declaration} declaration
 */
function isOwn(declaration) {
  const { fileName } = declaration.getSourceFile();
  return fileName.startsWith(SOURCES) && !fileName.endsWith('.gen.ts');
}

/** @param {ts.Symbol} symbol */
function isPublic(symbol) {
  const isVisible = (/** @type {ts.Declaration} */ declaration) =>
    isOwn(declaration) && !(ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier);
  const isInternal = symbol.getJsDocTags().some((tag) => tag.name === 'internal');
  return /^(?!#|__)/.test(symbol.name) && !isInternal && symbol.declarations?.some(isVisible);
}

/**
 * Yields the names that a program can write after it has reached a type: members, options and the members of results.
 * @param {ts.Type} type
 * @param {unknown[]} parents The types and members on the way here, which end a cycle.
 * @returns {Generator<string[]>}
 */
function* namesIn(type, parents = []) {
  // The client has thousands of names, and its own export lists them.
  if (parents.includes(type) || (parents.length > 0 && type.symbol?.name === 'JanuaClient')) return;
  parents = [...parents, type];
  const parts = type.isUnion() ? [...type.types] : [];
  // The content of a promise or an array.
  if (type.symbol?.name === 'Promise' || checker.isArrayType(type)) {
    parts.push(...checker.getTypeArguments(/** @type {ts.TypeReference} */ (type)));
  }
  for (const signature of [...type.getCallSignatures(), ...type.getConstructSignatures()]) {
    if (!signature.declaration || !isOwn(signature.declaration)) continue;
    if (ts.getJSDocTags(signature.declaration).some((tag) => tag.tagName.text === 'internal')) continue;
    parts.push(...signature.parameters.map(checker.getTypeOfSymbol), signature.getReturnType());
  }
  for (const part of parts) yield* namesIn(part, parents);
  for (const member of type.isUnion() ? [] : type.getProperties().filter(isPublic)) {
    // A generic method, such as `then`, returns a new type at each step.
    const declaration = member.declarations?.[0];
    if (parents.includes(declaration)) continue;
    yield* named(member.name, namesIn(checker.getTypeOfSymbol(member), [...parents, declaration]));
  }
}

/**
 * @param {string} name
 * @param {Iterable<string[]>} paths
 */
function* named(name, paths) {
  yield [name];
  for (const path of paths) yield [name, ...path];
}

/** @param {string} file */
function* exportsOf(file) {
  const source = program.getSourceFile(file);
  const module = source && checker.getSymbolAtLocation(source);
  if (!module) throw new Error(`${file} is no module of the package`);
  for (const exported of checker.getExportsOfModule(module)) {
    const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
    const isValue = symbol.flags & ts.SymbolFlags.Value;
    yield* named(
      exported.name,
      namesIn(isValue ? checker.getTypeOfSymbol(symbol) : checker.getDeclaredTypeOfSymbol(symbol)),
    );
    if (symbol.flags & ts.SymbolFlags.Class)
      yield* named(exported.name, namesIn(checker.getDeclaredTypeOfSymbol(symbol)));
  }
}

const names = Object.entries(manifest.exports).flatMap(([entry, files]) => [
  ...named(manifest.name + entry.slice(1), exportsOf(files.default.replace('./dist', SOURCES).replace(/js$/, 'ts'))),
]);
console.log(JSON.stringify(names));
