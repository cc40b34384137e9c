//! The verdict of `.ci/run` on failed tests and on a slow machine, and its cache of compiled crates.
//! A script stands in for the test runner.

use std::process::Command;

use janua_tests::program::workspace;

/// Each part has ten tests, and takes `PART_SECONDS`. The tests in `FAILING` fail in the quick part.
/// Alone, only those with "flaky" in their names pass, and those with "strict" are not selected.
const RUN: &str = r#"
set -euo pipefail
. .ci/tests.sh
logs=$1
git() { echo 0; }
step() {
  case $1 in
    *strict*alone*) return 4 ;;
    *alone*) [[ $1 = *flaky* ]]; return ;;
    quick*) local failing=($FAILING) ;;
    *) local failing=() ;;
  esac
  [ "${failing[*]}" != crash ] || return 101
  echo "     Summary [   1.000s] 10 tests run: $((10 - ${#failing[@]})) passed, 20 skipped"
  for test in "${failing[@]}"; do echo "     TIMEOUT [   0.500s] ( 7/10) janua-tests::api $test"; done
  [ "${#failing[@]}" = 0 ] || printf '    thread panicked at a.rs:7:\n    the reason\n'
  [ "${#failing[@]}" = 0 ] || return 100
}
eval "timed_$(declare -f run_part)"
run_part() { SECONDS=$((SECONDS + PART_SECONDS)); timed_run_part "$@"; }
status=0
run_tests >/dev/null || status=1
repeat_failed_tests
print_summary && exit "$status"
"#;

/// Returns true if the run passes, and its summary.
fn run(failing: &str, part_seconds: u32) -> (bool, String) {
    let logs = tempfile::tempdir().expect("a directory");
    let mut bash = Command::new("bash");
    bash.args(["-c", RUN, "run"]).arg(logs.path()).current_dir(workspace());
    bash.env("FAILING", failing).env("PART_SECONDS", part_seconds.to_string());
    let output = bash.output().expect("bash runs");
    (output.status.success(), String::from_utf8_lossy(&output.stdout).into())
}

#[test]
fn up_to_three_flaky_tests_are_named_and_do_not_fail_the_run() {
    let (is_green, summary) = run("a::flaky b::flaky c::flaky", 0);
    assert!(is_green && summary.ends_with("30 passed, 0 failed\n"), "{summary}");
    assert!(summary.contains("FLAKY, find its cause: janua-tests::api b::flaky"), "{summary}");

    let (is_green, summary) = run("a::flaky b::flaky c::flaky d::flaky", 0);
    assert!(!is_green && summary.ends_with("26 passed, 4 failed\n"), "{summary}");
}

#[test]
fn a_test_that_does_not_pass_alone_fails_the_run() {
    let (is_green, summary) = run("a::flaky b::broken", 0);
    assert!(!is_green && summary.contains("FAILED: janua-tests::api b::broken"), "{summary}");
    assert!(summary.ends_with("the reason\n29 passed, 1 failed\n"), "{summary}");
}

#[test]
fn the_summary_names_a_test_that_gets_no_second_chance() {
    let (is_green, summary) = run("a::strict b::broken", 0);
    assert!(!is_green && summary.ends_with("28 passed, 2 failed\n"), "{summary}");
    assert!(summary.contains("NOT REPEATED: janua-tests::api a::strict"), "{summary}");
    assert!(!summary.contains("NOT REPEATED: janua-tests::api b::broken"), "{summary}");
}

#[test]
fn a_runner_without_a_summary_fails_the_run() {
    let (is_green, summary) = run("crash", 0);
    assert!(!is_green, "{summary}");
}

#[test]
fn only_a_run_of_more_than_an_hour_omits_tests_and_says_so() {
    let (is_green, summary) = run("", 19 * 60);
    assert!(is_green && summary.ends_with("30 passed, 0 failed\n"), "{summary}");

    let (is_green, summary) = run("", 21 * 60);
    assert!(is_green && summary.ends_with("20 passed, 0 failed\n"), "{summary}");
    assert!(summary.contains("HALF OF THE SLOW TESTS DID NOT RUN"), "{summary}");
}

/// Builds a small workspace in one clone, deletes that clone, and checks the workspace in another one.
/// It has two dependencies. The build script of `embedding` generates code with an absolute path.
const TWO_CLONES: &str = r#"
set -euo pipefail
. tests/peers/tools.sh
cache=$PWD/.ci/cache.sh CI_CACHE=$1/cache
cd "$1"
unset CARGO_TARGET_DIR
export CARGO_NET_OFFLINE=true CARGO_TERM_COLOR=never
for package in plain embedding first; do cargo new --lib --vcs git --quiet "$package"; done
echo 'include!(concat!(env!("OUT_DIR"), "/embed.rs"));' >embedding/src/lib.rs
cat >embedding/build.rs <<'RUST'
fn main() {
    let out = std::env::var("OUT_DIR").unwrap();
    let code = format!("pub const PAGE: &str = include_str!(\"{out}/page\");");
    std::fs::write(format!("{out}/page"), "").unwrap();
    std::fs::write(format!("{out}/embed.rs"), code).unwrap();
}
RUST
for package in plain embedding; do
  echo "$package.path = '$1/$package'" >>first/Cargo.toml
done
(cd first && cargo generate-lockfile --quiet)
cp -a first second
(cd first && . "$cache" && cargo build --quiet && save_crates)
rm -rf first
cd second && mkdir target && . "$cache"
restore_crates
cargo check --quiet
cargo build --verbose
"#;

#[test]
fn the_cache_of_crates_works_after_its_clone_is_deleted() {
    let directory = tempfile::tempdir().expect("a directory");
    let mut bash = Command::new("bash");
    bash.args(["-c", TWO_CLONES, "run"]).arg(directory.path()).current_dir(workspace());
    let output = bash.output().expect("bash runs");
    let log = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{log}");
    assert!(log.contains("Fresh plain"), "{log}");
}
