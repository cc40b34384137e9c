//! The backup store of `janua init`: its settings, its directory, and the service's access to it.

use std::fs::{self, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown, lchown};
use std::path::{Path, PathBuf};
use std::process::Command;

use janua::config::Config;
use janua::serve::wiring;
use janua_services::backup_store::{BackupName, IncrementName};
use rustix::fs::{Access, access};

use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::output::{print_error, shell_word};
use crate::ownership::{as_owner, next_user};

/// Directory with additions to the packaged unit.
const DROP_INS: &str = "/etc/systemd/system/janua.service.d";
/// Directories that the sandbox of the unit hides.
const HIDDEN: [&str; 5] = ["/home", "/root", "/run/user", "/tmp", "/var/tmp"];

/// The argument of `--backup`.
#[derive(Debug, Clone)]
pub enum StoreLocation {
    Directory(String),
    Bucket { name: String, prefix: String },
}

impl StoreLocation {
    /// Parses a path or an `s3://` URL.
    pub fn parse(text: &str) -> Result<Self, &'static str> {
        match text.split_once("://") {
            None if !text.is_empty() => Ok(Self::Directory(text.into())),
            Some(("s3", path)) if !path.is_empty() && !path.starts_with('/') => {
                let (name, prefix) = path.split_once('/').unwrap_or((path, ""));
                Ok(Self::Bucket { name: name.into(), prefix: prefix.trim_matches('/').into() })
            }
            _ => Err("must be a directory, or a URL such as s3://bucket/janua"),
        }
    }

    /// Returns the settings of the store and its schedule.
    pub fn settings(&self) -> Vec<(&'static str, &str)> {
        let mut settings = match self {
            Self::Directory(path) => vec![("backup.directory", path.as_str())],
            Self::Bucket { name, prefix } => {
                vec![("backup.bucket", name.as_str()), ("backup.prefix", prefix.as_str())]
            }
        };
        settings.extend([
            ("backup.interval", "24h"),
            ("backup.continuous", "10s"),
            ("backup.keep", "14"),
        ]);
        settings
    }
}

/// Creates the configured store if it is a directory, and opens it as the node's user. Returns true if it has backups.
pub fn prepare(config: &Config) -> Result<bool, Failure> {
    let data_dir = &config.node.data_dir;
    let directory = config.backup.directory.as_deref();
    // Invariant: root writes nothing below a directory of another user. That user could place a symbolic link
    // there, and make root hand over any other path to the node's user.
    if let Some(directory) = directory
        && let Some(user) = next_user(data_dir)?
        && next_user(directory)?.is_none()
    {
        // A file system may reject root, or have no owners. The checks below decide.
        drop(create(directory).and_then(|()| hand_over(directory, &user)));
    }
    as_owner(data_dir, || {
        if let Some(directory) = directory {
            create(directory).map_err(|error| super::unwritable(directory, &error))?;
            require_access(directory, Access::READ_OK)?;
        }
        let Some(store) = wiring::backup_store(config)? else { return Ok(false) };
        let backups = block_on(async { store.list().await.map_err(failed) })?;
        // A drill may have a read-only store.
        if let Some(directory) = directory.filter(|_| backups.is_empty()) {
            require_access(directory, Access::WRITE_OK)?;
        }
        Ok(!backups.is_empty())
    })
}

/// Creates a private directory, unless it exists. New parents are open for the node's user, whatever the umask.
fn create(directory: &Path) -> io::Result<()> {
    let mut path = PathBuf::new();
    for name in directory {
        path.push(name);
        if !path.is_dir() {
            fs::create_dir(&path)?;
            let mode = if path == directory { 0o700 } else { 0o711 };
            // Some file systems have no modes.
            drop(fs::set_permissions(&path, Permissions::from_mode(mode)));
        }
    }
    Ok(())
}

/// Gives a directory of root and its backups to a user, unless it has other files or other writers.
fn hand_over(directory: &Path, user: &Metadata) -> io::Result<()> {
    let mut entries = fs::read_dir(directory)?.collect::<io::Result<Vec<_>>>()?;
    entries.retain(|entry| entry.file_name() != "lost+found");
    let is_backup = |name: &str| {
        let name = name.trim_end_matches(".partial");
        BackupName::parse(name).is_some() || IncrementName::parse(name).is_some()
    };
    let has_other_files =
        entries.iter().any(|entry| !is_backup(&entry.file_name().to_string_lossy()));
    if has_other_files || fs::metadata(directory)?.mode() & 0o022 != 0 {
        return Ok(());
    }
    for entry in entries {
        lchown(entry.path(), Some(user.uid()), Some(user.gid()))?;
    }
    chown(directory, Some(user.uid()), Some(user.gid()))
}

fn require_access(directory: &Path, kind: Access) -> Result<(), Failure> {
    access(directory, kind).map_err(|error| {
        let shown = directory.display();
        let user = rustix::process::geteuid().as_raw();
        failed(format!(
            "{shown} cannot be used for backups: {error}. The node runs as user {user}: \
             give it the directory and the backups with chown, or choose a new directory"
        ))
    })
}

/// Allows the packaged service to write to a directory.
pub fn open_sandbox(directory: &Path) -> Result<(), Failure> {
    let file = Path::new(DROP_INS).join("backup.conf");
    let write = || -> io::Result<()> {
        // systemd rejects a path with `..`.
        let path = fs::canonicalize(directory).or_else(|_| std::path::absolute(directory))?;
        fs::create_dir_all(DROP_INS)?;
        fs::write(&file, drop_in(&path))
    };
    write().map_err(|error| super::unwritable(&file, &error))?;
    if Path::new("/run/systemd/system").exists() {
        let reloaded = Command::new("systemctl").arg("daemon-reload").status();
        if !reloaded.is_ok_and(|status| status.success()) {
            print_error("warning: run `sudo systemctl daemon-reload` before you start the service");
        }
    }
    Ok(())
}

fn drop_in(directory: &Path) -> String {
    // With the dash, a missing directory does not prevent the start.
    let path = shell_word(Path::new(&format!("-{}", directory.display()))).replace('%', "%%");
    let mut text = format!(
        "# `janua init` has written this file for backup.directory.\n\
         [Unit]\nAfter=remote-fs.target\n\n[Service]\nReadWritePaths={path}\n"
    );
    if HIDDEN.iter().any(|hidden| directory.starts_with(hidden)) {
        text.push_str(&format!("ProtectHome=tmpfs\nBindPaths={path}\n"));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_modes_of_a_new_store_and_its_parent_do_not_follow_the_umask() {
        let root = tempfile::tempdir().unwrap();
        create(&root.path().join("parent/store")).unwrap();
        let mode = |path: &str| fs::metadata(root.path().join(path)).unwrap().mode() & 0o777;
        assert_eq!((mode("parent"), mode("parent/store")), (0o711, 0o700));
    }

    #[test]
    fn the_drop_in_quotes_its_path_and_mounts_a_hidden_one() {
        assert!(drop_in(Path::new("/srv/a 5%")).ends_with("ReadWritePaths='-/srv/a 5%%'\n"));
        assert!(drop_in(Path::new("/home/backups")).ends_with("BindPaths=-/home/backups\n"));
    }
}
