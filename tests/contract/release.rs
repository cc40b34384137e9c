//! The version of the program, compared with those of the SDKs and the packages.

use std::fs;

use janua_tests::program::workspace;

#[test]
fn the_sdks_and_the_packages_have_the_version_of_the_program() {
    let version = env!("CARGO_PKG_VERSION");
    // Each of these forms sorts before its release.
    let python = version.replace("-dev", ".dev0");
    let debian = version.replace('-', "~");
    for (file, start) in [
        ("sdk/typescript/package.json", format!("  \"version\": \"{version}\"")),
        ("sdk/typescript/package-lock.json", format!("  \"version\": \"{version}\"")),
        ("sdk/python/pyproject.toml", format!("version = \"{python}\"")),
        ("sdk/python/src/janua/__init__.py", format!("__version__ = \"{python}\"")),
        ("node/packaging/chart/Chart.yaml", format!("version: {version}\n")),
        ("node/packaging/chart/Chart.yaml", format!("appVersion: {version}\n")),
        ("node/packaging/debian/changelog", format!("janua ({debian}-1)")),
    ] {
        let text = fs::read_to_string(workspace().join(file)).expect("a file");
        let mut lines = text.split_inclusive('\n');
        assert!(lines.any(|line| line.starts_with(&start)), "{file} lacks {start}");
    }
}
