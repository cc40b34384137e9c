//! Recording of a log. The test program runs each of its tests in a child process, in which `World` prints its proposals.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write;
use std::path::Path;
use std::process::{self, Command};
use std::sync::{LazyLock, Mutex};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::write::GzEncoder;
use janua_base::codec;
use janua_base::version::NEWEST;

use super::{Entry, Scenario, State, Writes};
use crate::composition::state_machine;
use crate::frame::command::Proposal;

/// The environment variable that requests a new log.
pub(super) const REQUEST: &str = "RECORD_LOG";
/// The environment variable that marks a child process.
const CHILD: &str = "PRINT_LOG_ENTRIES";
/// Start of a printed entry.
const PREFIX: &str = "log entry: ";

/// Number of entries after which a child process ends.
const MAX_ENTRIES: usize = 2000;
/// Size of the first entries that the log takes from every test.
const SCENARIO_BYTES: usize = 32 << 10;
/// Size up to which a scenario grows to include a rejection that no other scenario has.
const MAX_REJECTION_BYTES: usize = 512 << 10;

/// The printed entries of a child process: their number, and the records after them.
#[derive(Default)]
struct Recorder {
    entries: usize,
    state: State,
}

static RECORDER: LazyLock<Option<Mutex<Recorder>>> =
    LazyLock::new(|| std::env::var_os(CHILD).map(|_| Mutex::default()));

/// Prints the entry for a proposal to these records, if this is a child process.
pub(in crate::testing) fn observe(records: &State, proposal: &Proposal) {
    let Some(recorder) = RECORDER.as_ref() else { return };
    let mut recorder = recorder.lock().expect("no earlier panic");
    let is_restart = records.len() < recorder.state.len() / 2;
    if is_restart {
        recorder.state.clear();
    }
    let setup = difference(&recorder.state, records);
    let proposal = proposal.clone();
    let mut entry = Entry { is_restart, setup, proposal, result: String::new(), digest: [0; 8] };
    (entry.result, entry.digest) =
        entry.apply(&mut recorder.state, NEWEST, state_machine::apply).expect("no fault");
    println!("\n{PREFIX}{}", STANDARD.encode(codec::encode(&entry).expect("an entry")));
    recorder.entries += 1;
    if recorder.entries == MAX_ENTRIES {
        process::exit(0);
    }
}

fn difference(before: &State, after: &State) -> Writes {
    if before == after {
        return Writes::new();
    }
    let removed = before.keys().filter(|key| !after.contains_key(*key));
    let written = after.keys().filter(|key| before.get(*key) != after.get(*key));
    removed.chain(written).map(|key| (key.clone(), after.get(key).cloned())).collect()
}

/// Writes the log of this test program.
pub(super) fn record(file: &Path) {
    let list = run(&["--list", "--skip", "recorded_log"]);
    let names = list.lines().filter_map(|line| line.strip_suffix(": test"));
    let mut log: Vec<_> = names.map(scenario).collect();
    shorten(&mut log);
    log.retain(|scenario| !scenario.entries.is_empty());
    fs::create_dir_all("golden").expect("a directory for golden files");
    let mut file = GzEncoder::new(File::create(file).expect("a file"), Compression::best());
    file.write_all(&codec::encode(&log).expect("a log")).expect("a writable file");
    file.finish().expect("a writable file");
}

/// Runs this test program, and returns its output. A test that fails contributes its entries so far.
fn run(arguments: &[&str]) -> String {
    let mut program = Command::new(std::env::current_exe().expect("the test program"));
    let output = program.args(arguments).env_remove(REQUEST).env(CHILD, "1").output();
    String::from_utf8(output.expect("a child process").stdout).expect("text")
}

fn scenario(name: &str) -> Scenario {
    let output = run(&["--exact", name, "--nocapture"]);
    let mut entries = Vec::new();
    for text in output.lines().filter_map(|line| line.strip_prefix(PREFIX)) {
        entries.push(codec::decode(&STANDARD.decode(text).expect("Base64")).expect("an entry"));
    }
    Scenario { name: name.into(), entries }
}

/// Keeps the start of each scenario, and the shortest way to each result of each command.
fn shorten(log: &mut [Scenario]) {
    let mut lengths = vec![0; log.len()];
    let mut shortest = BTreeMap::new();
    for (number, scenario) in log.iter().enumerate() {
        let mut bytes = 0;
        for (entry, length) in scenario.entries.iter().zip(1_usize..) {
            bytes += codec::encode(entry).expect("an entry").len();
            if bytes <= SCENARIO_BYTES {
                lengths[number] = length;
            }
            if bytes <= MAX_REJECTION_BYTES || entry.takes_effect() {
                let way = (bytes, number, length);
                let case = (&entry.proposal.command.name, &entry.result);
                let known = shortest.entry(case).or_insert(way);
                *known = way.min(*known);
            }
        }
    }
    for (_, number, length) in shortest.into_values() {
        lengths[number] = length.max(lengths[number]);
    }
    for (scenario, length) in log.iter_mut().zip(lengths) {
        scenario.entries.truncate(length);
    }
}
