//! Sizes that follow the memory of the machine, or a lower limit of a control group or of the process.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use rustix::process::{Resource, getrlimit};
use serde::Serialize;
use toml::Value;

use super::Bytes;
use super::values::Setting;

/// Memory that is assumed if the system reports none, in bytes.
const ASSUMED: u64 = 1 << 30;

/// A size in bytes. An empty value stands for a quarter of the available memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct CacheBytes(pub u64);

impl Setting for CacheBytes {
    fn allowed() -> String {
        Option::<Bytes>::allowed()
    }

    fn read(value: &Value) -> Option<Self> {
        Some(Self(Option::<Bytes>::read(value)?.map_or_else(|| available() / 4, |bytes| bytes.0)))
    }
}

/// Returns the memory for the connections and requests of all clients, in bytes: a sixteenth of the available memory,
/// but enough for several of the largest bodies.
pub fn client_memory(max_body: u64) -> u64 {
    (available() / 16).max(max_body.saturating_mul(8))
}

/// Returns the available memory in bytes.
fn available() -> u64 {
    let machine = of_linux(|path| fs::read_to_string(path).ok()).or_else(of_macos);
    let of_process = [Resource::Data, Resource::As].map(|resource| getrlimit(resource).current);
    of_process.into_iter().flatten().fold(machine.unwrap_or(ASSUMED), u64::min)
}

fn of_macos() -> Option<u64> {
    let output = Command::new("/usr/sbin/sysctl").args(["-n", "hw.memsize"]).output().ok()?;
    str::from_utf8(&output.stdout).ok()?.trim().parse().ok()
}

/// Returns the lowest of the machine's memory and the limits of the process's groups and their parents.
fn of_linux(read: impl Fn(&Path) -> Option<String>) -> Option<u64> {
    let text = |path: &str| read(Path::new(path)).unwrap_or_default();
    let machine = text("/proc/meminfo").lines().find_map(|line| {
        let kibibytes = line.strip_prefix("MemTotal:")?.trim().strip_suffix(" kB")?;
        Some(kibibytes.parse::<u64>().ok()? * 1024)
    });
    let groups = text("/proc/self/cgroup");
    let mounts = text("/proc/self/mountinfo");
    let files = mounts.lines().filter_map(|mount| limit_files(mount, &groups)).flatten();
    // A group without a limit has "max", or a number above the machine's memory.
    files.filter_map(|file| read(&file)?.trim().parse().ok()).chain(machine).min()
}

/// Returns the files with memory limits in one line of `mountinfo` (`proc(5)`, `cgroups(7)`).
fn limit_files(mount: &str, groups: &str) -> Option<Vec<PathBuf>> {
    let (place, file_system) = mount.split_once(" - ")?;
    let (controller, names) = match file_system.split(' ').collect::<Vec<_>>()[..] {
        ["cgroup2", ..] => ("", &["memory.max", "memory.high"][..]),
        ["cgroup", _, options] if contains(options, "memory") => {
            ("memory", &["memory.limit_in_bytes"][..])
        }
        _ => return None,
    };
    let group = groups.lines().find_map(|line| {
        let (controllers, group) = line.split_once(':')?.1.split_once(':')?;
        contains(controllers, controller).then_some(Path::new(group))
    })?;
    let mut fields = place.split(' ').skip(3);
    let root = fields.next()?;
    let directory = Path::new(fields.next()?);
    // A container may have only its own group mounted.
    let levels = group.strip_prefix(root).unwrap_or(Path::new("")).ancestors();
    let files = |level| names.iter().map(move |name| directory.join(level).join(name));
    Some(levels.flat_map(files).collect())
}

fn contains(list: &str, item: &str) -> bool {
    list.split(',').any(|listed| listed == item)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MACHINE: u64 = 8 << 30;
    const V2: &str = "30 23 0:26 / /cg rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate";

    fn available_with(groups: &str, mounts: &str, limits: &[(&str, &str)]) -> Option<u64> {
        let system = [
            ("/proc/meminfo", "MemTotal:        8388608 kB\nMemFree:          100000 kB\n"),
            ("/proc/self/cgroup", groups),
            ("/proc/self/mountinfo", mounts),
        ];
        of_linux(|path| {
            let file = system.iter().chain(limits).find(|(name, _)| Path::new(name) == path);
            file.map(|(_, content)| format!("{content}\n"))
        })
    }

    #[test]
    fn without_a_lower_limit_the_memory_of_the_machine_is_available() {
        assert_eq!(available_with("", "", &[]), Some(MACHINE));
        let limits = [("/cg/a/b/memory.max", "max"), ("/cg/a/memory.max", "9223372036854771712")];
        assert_eq!(available_with("0::/a/b", V2, &limits), Some(MACHINE));
        assert_eq!(of_linux(|_| None), None);
    }

    #[test]
    fn the_cache_has_a_quarter_of_the_available_memory_unless_its_size_is_set() {
        assert_eq!(CacheBytes::read(&"".into()), Some(CacheBytes(available() / 4)));
        assert_eq!(CacheBytes::read(&"4096".into()), Some(CacheBytes(4096)));
        assert_eq!(CacheBytes::read(&"1".into()), None);
    }

    #[test]
    fn the_lowest_limit_of_the_group_and_its_parents_counts() {
        for lowest in ["/cg/a/b/memory.high", "/cg/a/memory.max", "/cg/memory.max"] {
            let limits =
                [(lowest, "2000"), ("/cg/a/b/memory.max", "3000"), ("/cg/c/memory.max", "1")];
            assert_eq!(available_with("0::/a/b", V2, &limits), Some(2000), "{lowest}");
        }
    }

    #[test]
    fn limits_of_the_first_version_count_also_in_a_container() {
        let groups = "5:cpu:/other\n4:blkio,memory:/docker/id\n0::/";
        let mount =
            |root| format!("{V2}\n35 30 0:31 {root} /cg/memory ro - cgroup cgroup rw,blkio,memory");
        let of_parent = [("/cg/memory/docker/memory.limit_in_bytes", "2000")];
        assert_eq!(available_with(groups, &mount("/"), &of_parent), Some(2000));
        let of_container = [("/cg/memory/memory.limit_in_bytes", "3000")];
        assert_eq!(available_with(groups, &mount("/docker/id"), &of_container), Some(3000));
    }
}
