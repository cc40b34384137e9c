//! Joins the ES modules of a directory into one, which compresses much better and needs one request.
//!
//! Each module becomes a block. The modules must import no cycle, and use only the forms `import { a } from 'b';`,
//! `export function` and `export const`. Otherwise the console does not start.

use std::collections::{BTreeMap, BTreeSet};

/// The module of the directory that others import.
pub const ENTRY: &str = "index.js";

/// Returns a replacement for [`ENTRY`] that contains all modules. Their paths are relative to the directory.
pub fn join(sources: &BTreeMap<String, String>) -> String {
    let script = "const modules = {};\n".into();
    let mut joiner = Joiner { sources, visited: BTreeSet::new(), script };
    let exports = joiner.append(ENTRY).join(", ");
    format!("{}export const {{ {exports} }} = modules['{ENTRY}'];\n", joiner.script)
}

struct Joiner<'a> {
    sources: &'a BTreeMap<String, String>,
    visited: BTreeSet<String>,
    script: String,
}

impl<'a> Joiner<'a> {
    /// Appends a module after those that it imports. Returns the names that it exports.
    fn append(&mut self, path: &str) -> Vec<&'a str> {
        let mut rest = self.sources.get(path).map_or("", String::as_str);
        let mut block = String::new();
        let mut exports = Vec::new();
        while let Some((names, specifier, after)) = leading_import(rest) {
            block += &format!("const {names} = {};\n", self.namespace(path, specifier));
            rest = after;
        }
        // Examples in template literals also have lines that begin with `export`.
        let mut is_in_template = false;
        for line in rest.lines() {
            let declaration = line.strip_prefix("export ").filter(|_| !is_in_template);
            is_in_template ^= line.matches('`').count() % 2 == 1;
            exports.extend(declaration.and_then(declared_name));
            block.extend([declaration.unwrap_or(line), "\n"]);
        }
        self.script +=
            &format!("{{\n{block}modules['{path}'] = {{ {} }};\n}}\n", exports.join(", "));
        exports
    }

    /// Returns an expression for the exports of an imported module.
    fn namespace(&mut self, importer: &str, specifier: &str) -> String {
        if !specifier.starts_with('.') {
            return format!("await import('{specifier}')");
        }
        let path = resolve(importer, specifier);
        if !self.sources.contains_key(&path) {
            return format!("await import('./{path}')");
        }
        if self.visited.insert(path.clone()) {
            self.append(&path);
        }
        format!("modules['{path}']")
    }
}

/// Splits a script that begins with an import into its names, its specifier and the rest.
fn leading_import(script: &str) -> Option<(&str, &str, &str)> {
    let (names, rest) = script.trim_start().strip_prefix("import ")?.split_once(" from '")?;
    let (specifier, rest) = rest.split_once("';")?;
    Some((names, specifier, rest.trim_start()))
}

fn declared_name(declaration: &str) -> Option<&str> {
    declaration.split([' ', '(']).find(|word| !["async", "function", "const"].contains(word))
}

/// Returns the path of the file to which a relative import or link in the file `importer` points.
pub fn resolve(importer: &str, specifier: &str) -> String {
    let mut segments: Vec<_> = importer.split('/').collect();
    segments.pop();
    for segment in specifier.split('/').filter(|segment| !matches!(*segment, "" | ".")) {
        if segment != ".." || segments.pop_if(|last| *last != "..").is_none() {
            segments.push(segment);
        }
    }
    segments.join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_template_literal_keeps_its_exports() {
        let source = "const a = `\nexport A=1`;\nexport const b = a;";
        let script = join(&[(ENTRY.into(), source.into())].into());
        assert!(script.contains("export A=1`") && script.contains("export const { b } ="));
    }

    #[test]
    fn a_module_follows_its_imports() {
        let sources = [
            (ENTRY, "import { list } from './users/list.js';\nexport const ALL = [list];"),
            ("users/list.js", "import {\nt,\n} from '../../lib.js';\nexport function list() {}"),
        ];
        let script = join(&sources.map(|(path, text)| (path.into(), text.into())).into());
        let expected = "const modules = {}; \
            { const { t, } = await import('./../lib.js'); function list() {} \
            modules['users/list.js'] = { list }; } \
            { const { list } = modules['users/list.js']; const ALL = [list]; \
            modules['index.js'] = { ALL }; } \
            export const { ALL } = modules['index.js']; ";
        assert_eq!(script.replace('\n', " "), expected);
    }
}
