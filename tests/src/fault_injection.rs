//! Disk and clock faults for a real process. A preloaded library
//! (`fault_injection/fault_injection.c`) reads them from a shared file while the process runs.

use std::ffi::OsString;
use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;
use std::time::Duration;

use crate::program;

/// Offsets of the settings and counters in the shared file, as in the library.
const SLOW_US: u64 = 0;
const FULL: u64 = 8;
const AHEAD_MS: u64 = 16;
const SLOW_SYNCS: u64 = 24;
const FAILED_WRITES: u64 = 32;
const WRONG_CLOCK_READS: u64 = 40;
/// Length of the file.
const LENGTH: u64 = 48;

/// The injected faults of one process.
pub struct FaultInjection {
    control: File,
    path: PathBuf,
    data_dir: PathBuf,
}

impl FaultInjection {
    /// Prepares a process with this data directory, without any fault.
    pub fn with(directory: &Path, data_dir: &Path) -> Self {
        let path = directory.join("control");
        let control =
            File::options().read(true).write(true).create(true).truncate(true).open(&path);
        let control = control.expect("a file");
        control.set_len(LENGTH).expect("a file of its length");
        Self { control, path, data_dir: data_dir.to_owned() }
    }

    /// Returns the environment variables of the process.
    pub fn variables(&self) -> [(&'static str, OsString); 3] {
        [
            ("LD_PRELOAD", library().into()),
            ("FAULT_INJECTION_CONTROL", self.path.clone().into()),
            ("FAULT_INJECTION_DIRECTORY", self.data_dir.clone().into()),
        ]
    }

    /// Delays every sync of the disk.
    pub fn slow_disk(&self, by: Duration) {
        self.write_setting(SLOW_US, i64::try_from(by.as_micros()).expect("a moment"));
    }

    /// Makes every write fail with a full disk.
    pub fn fill_disk(&self) {
        self.write_setting(FULL, 1);
    }

    /// Sets the clock ahead.
    pub fn set_clock_ahead(&self, by: Duration) {
        self.write_setting(AHEAD_MS, i64::try_from(by.as_millis()).expect("a while"));
    }

    /// Sets the clock back.
    pub fn set_clock_behind(&self, by: Duration) {
        self.write_setting(AHEAD_MS, -i64::try_from(by.as_millis()).expect("a while"));
    }

    /// Ends all faults.
    pub fn clear(&self) {
        for setting in [SLOW_US, FULL, AHEAD_MS] {
            self.write_setting(setting, 0);
        }
    }

    /// Returns how often the process used the slow disk, the full disk and the wrong clock.
    pub fn counts(&self) -> [i64; 3] {
        [SLOW_SYNCS, FAILED_WRITES, WRONG_CLOCK_READS].map(|place| {
            let mut bytes = [0; 8];
            self.control.read_exact_at(&mut bytes, place).expect("a count");
            i64::from_ne_bytes(bytes)
        })
    }

    fn write_setting(&self, place: u64, setting: i64) {
        self.control.write_all_at(&setting.to_ne_bytes(), place).expect("a setting");
    }
}

/// Returns the library, and builds it if it is missing or older than its source.
fn library() -> &'static Path {
    static LIBRARY: OnceLock<PathBuf> = OnceLock::new();
    LIBRARY.get_or_init(|| {
        let source = program::workspace().join("tests/fault_injection/fault_injection.c");
        let library = program::janua().with_file_name("fault_injection.so");
        let changed =
            |path: &Path| fs::metadata(path).and_then(|metadata| metadata.modified()).ok();
        if changed(&library) < changed(&source) {
            // Another test may build it at the same time.
            let mine = library.with_extension(std::process::id().to_string());
            let mut gcc = Command::new("gcc");
            gcc.args(["-shared", "-fPIC", "-O2", "-Wall", "-Werror", "-o"]).arg(&mine).arg(&source);
            assert!(gcc.status().expect("gcc runs").success(), "the library cannot be built");
            fs::rename(&mine, &library).expect("the library in its place");
        }
        library
    })
}
