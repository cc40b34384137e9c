//! Location of the program under test, which is built from the same sources as the tests.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, OnceLock};
use std::time::SystemTime;

/// Returns the root directory of the workspace.
pub fn workspace() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/.."))
}

static PROGRAM: OnceLock<PathBuf> = OnceLock::new();
static SUBSTITUTE: Mutex<Option<&'static Path>> = Mutex::new(None);

/// Sets the own program, before its first use.
pub fn select(program: PathBuf) {
    PROGRAM.set(program.canonicalize().expect("a program")).expect("no earlier use");
}

/// Replaces the program for the nodes that start from now on, or returns to the own one. Benchmarks compare two builds in
/// this way.
pub fn substitute(program: Option<&'static Path>) {
    *SUBSTITUTE.lock().expect("a lock") = program;
}

/// Returns the program `janua`, built with the same profile as this executable.
///
/// `tests/run` builds it before any test, and sets `PROGRAM_IS_BUILT`. If only this package was built,
/// the program may be missing or older than its sources. Then this function builds it.
pub fn janua() -> &'static Path {
    if let Some(program) = *SUBSTITUTE.lock().expect("a lock") {
        return program;
    }
    PROGRAM.get_or_init(|| {
        let here = std::env::current_exe().expect("the path of this executable");
        let beside = here.parent().expect("a directory");
        // Cargo puts the executables of tests several levels below the profile's directory, which has its lock.
        let profile =
            beside.ancestors().find(|path| path.join(".cargo-lock").exists()).unwrap_or(beside);
        let program = profile.join("janua");
        if std::env::var_os("PROGRAM_IS_BUILT").is_none() && is_stale(&program) {
            build(profile);
        }
        program
    })
}

fn is_stale(program: &Path) -> bool {
    let Ok(built) = program.metadata().and_then(|metadata| metadata.modified()) else {
        return true;
    };
    ["node/src", "node/importers", "http", "actors", "storage"]
        .iter()
        .any(|sources| newest(&workspace().join(sources)).is_some_and(|changed| changed > built))
}

fn newest(directory: &Path) -> Option<SystemTime> {
    let entries = std::fs::read_dir(directory).ok()?.flatten();
    entries
        .filter_map(|entry| {
            let path = entry.path();
            if ["tests", "testing"].contains(&path.file_stem()?.to_str()?) {
                None
            } else if path.is_dir() {
                newest(&path)
            } else if path.extension()? == "rs" {
                entry.metadata().ok()?.modified().ok()
            } else {
                None
            }
        })
        .max()
}

/// Builds all programs of the workspace, so that their dependencies keep the same features.
fn build(profile_directory: &Path) {
    eprintln!("building janua, which is missing or older than its sources");
    let cargo = std::env::var_os("CARGO").unwrap_or("cargo".into());
    let mut build = Command::new(cargo);
    build.args(["build", "--workspace", "--bins"]).current_dir(workspace());
    // The directory of a profile has its name, except that of `dev`.
    if let Some(profile) = profile_directory.file_name().filter(|name| *name != "debug") {
        build.arg("--profile").arg(profile);
    }
    let status = build.status().expect("cargo runs");
    assert!(status.success(), "janua cannot be built");
}
