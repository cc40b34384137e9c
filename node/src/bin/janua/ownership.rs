//! The user of a command that opens a data directory.
//!
//! Decision: a command that runs as root, for example with `sudo`, switches to the owner of the directory.
//! Otherwise that owner could replace a file with a symbolic link, and make root overwrite any other file.
//! New files would also belong to root, and the service could not open them.

use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use rustix::fs::{Mode, OFlags, open, openat};
use rustix::io::Errno;

use crate::failure::{Failure, failed};

/// Continues as the owner of a data directory, if this process runs as root.
///
/// Call it before any thread starts: it changes only this thread and those that it starts later.
pub fn become_owner(directory: &Path) -> Result<(), Failure> {
    let Some(owner) = next_user(directory)? else { return Ok(()) };
    let shown = directory.display();
    switch(owner.uid(), owner.gid()).map_err(|error| {
        failed(format!("{shown} belongs to user {}: run janua as that user ({error})", owner.uid()))
    })
}

/// Runs `work` as the owner of a data directory, in a thread of its own. The caller keeps its user.
pub fn as_owner<T: Send>(
    directory: &Path,
    work: impl FnOnce() -> Result<T, Failure> + Send,
) -> Result<T, Failure> {
    let work = move || become_owner(directory).and_then(|()| work());
    let ended = std::thread::scope(|scope| scope.spawn(work).join());
    ended.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Returns an entry of the user to which [`become_owner`] changes, if it changes the user.
pub fn next_user(directory: &Path) -> Result<Option<Metadata>, Failure> {
    if !rustix::process::geteuid().is_root() {
        return Ok(None);
    }
    owner(&Path::new(".").join(directory)).map_err(|error| {
        failed(format!("data directory {} cannot be used: {error}", directory.display()))
    })
}

/// True for the user of this process, for root, and for the user who has called `sudo`.
pub fn is_caller(user: u32) -> bool {
    [0, rustix::process::geteuid().as_raw()].contains(&user)
        || std::env::var("SUDO_UID").is_ok_and(|id| id.parse() == Ok(user))
}

/// True if such a user owns the entry, and also the target of a link.
pub fn is_of_caller(path: &Path) -> bool {
    let entries = [fs::symlink_metadata(path), fs::metadata(path)];
    entries.into_iter().all(|entry| entry.is_ok_and(|entry| is_caller(entry.uid())))
}

/// Returns the entry whose owner controls a path; `None` for root. The path need not exist. Only links that root alone
/// controls are followed.
fn owner(path: &Path) -> io::Result<Option<Metadata>> {
    let mut walked = PathBuf::new();
    let mut rest = path.components();
    while let Some(name) = rest.next() {
        walked.push(name);
        let entry = match fs::symlink_metadata(&walked) {
            Err(error) if error.kind() == ErrorKind::NotFound => break,
            entry => entry?,
        };
        if entry.uid() != 0 {
            // A directory that another user has put there, such as that of root below a home, keeps its owner.
            let inner = innermost(&walked, rest.as_path()).ok();
            let inner = inner.filter(|inner| inner.uid() != entry.uid());
            return Ok(Some(inner.unwrap_or(entry)).filter(|owner| owner.uid() != 0));
        }
        if entry.is_symlink() {
            // Fails for a loop of links, which would never end the recursion.
            fs::exists(&walked)?;
            return owner(&walked.with_file_name(fs::read_link(&walked)?).join(rest));
        }
    }
    Ok(None)
}

/// Returns the last existing directory of the path `rest` below `start`. Fails at a link.
fn innermost(start: &Path, rest: &Path) -> io::Result<Metadata> {
    let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW;
    let mut directory = open(start, flags, Mode::empty())?;
    for name in rest {
        match openat(&directory, name, flags, Mode::empty()) {
            Err(Errno::NOENT) => break,
            opened => directory = opened?,
        }
    }
    File::from(directory).metadata()
}

#[cfg(target_os = "linux")]
fn switch(user: u32, group: u32) -> io::Result<()> {
    use rustix::thread::{Gid, Uid, set_thread_gid, set_thread_groups, set_thread_uid};

    set_thread_groups(&[])?;
    set_thread_gid(Gid::from_raw(group))?;
    Ok(set_thread_uid(Uid::from_raw(user))?)
}

#[cfg(not(target_os = "linux"))]
fn switch(_user: u32, _group: u32) -> io::Result<()> {
    Err(io::Error::other("janua changes its user only on Linux"))
}
