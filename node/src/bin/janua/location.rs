//! The search for the configuration file and the data directory of a node on this machine.

use std::fs::{self, File};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::{env, io};

use clap::Args;
use janua::config::{self, Config, Input, Source};
use janua::serve::data_dir;
use janua::serve::local_access::LocalAccess;

use crate::failure::Failure;
use crate::ownership::is_of_caller;

/// Configuration file in the working directory.
pub const LOCAL_CONFIG: &str = "./janua.toml";
/// Configuration file of the packaged service.
pub const INSTALLED_CONFIG: &str = "/etc/janua/janua.toml";
/// Default data directory of a development server.
pub const DEV_SERVER_DIRECTORY: &str = "data-dev";

/// Returns the path of the link to the data directory of the development server that this user has started last.
fn dev_server_link() -> Option<PathBuf> {
    let variable = |name| env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let state = variable("XDG_STATE_HOME").or_else(|| Some(variable("HOME")?.join(".local/state")));
    Some(state?.join("janua/dev-server"))
}

/// Lets the commands of this user find a development server from any directory.
pub fn remember_dev_server(directory: &Path) -> io::Result<()> {
    let Some(link) = dev_server_link() else { return Ok(()) };
    link.parent().map_or(Ok(()), fs::create_dir_all)?;
    drop(fs::remove_file(&link));
    symlink(directory.canonicalize()?, link)
}

/// Returns the access to the development server that this user has started last, if it still runs.
pub fn last_dev_server() -> Option<(PathBuf, LocalAccess)> {
    let link = dev_server_link().filter(|link| is_of_caller(link))?;
    let directory = fs::read_link(link).ok().filter(|path| data_dir::is_dev_server(path))?;
    LocalAccess::read(&directory).map(|access| (directory, access))
}

/// The flags that name a node on this machine.
#[derive(Debug, Clone, Args)]
pub struct Location {
    /// The node's configuration file [default: ./janua.toml, else /etc/janua/janua.toml]
    #[arg(long, global = true, value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// The node's data directory [node.data_dir; default: data]
    #[arg(long, global = true, value_name = "DIR")]
    pub data_dir: Option<String>,
}

impl Location {
    /// True if a flag names the file or the directory.
    pub fn is_given(&self) -> bool {
        self.config.is_some() || self.data_dir.is_some()
    }

    /// Returns the given file, or else that of the working directory or of the packaged service.
    pub fn file(&self) -> Result<Option<PathBuf>, Failure> {
        let local = Path::new(LOCAL_CONFIG);
        if self.config.is_some() {
            Ok(self.config.clone())
        } else if !local.exists() {
            Ok(File::open(INSTALLED_CONFIG).is_ok().then(|| INSTALLED_CONFIG.into()))
        } else if is_of_caller(local) {
            Ok(Some(local.into()))
        } else {
            Err(Failure::Usage(format!(
                "{LOCAL_CONFIG} is refused, because its owner is another user; if you trust it, name it with --config"
            )))
        }
    }

    /// Returns the node's configuration, and the access to it or else to a development server, if one of them runs.
    pub fn find(&self) -> Result<(Config, Option<LocalAccess>), Failure> {
        let directory = |path: &str| {
            Input::Value(Source::Flag("--data-dir".into()), "node.data_dir".into(), path.into())
        };
        let open = |default: Option<&str>, file: Option<PathBuf>| -> Result<_, Failure> {
            let given = self.data_dir.as_deref().map(directory);
            let inputs =
                [default.map(directory), file.map(Input::File), Some(Input::environment()), given];
            let inputs: Vec<_> = inputs.into_iter().flatten().collect();
            let config = config::load(&inputs).map_err(Failure::Configuration)?;
            let path = &config.node.data_dir;
            // In a shared working directory, another user could pose as the node and receive secrets.
            let is_trusted = self.data_dir.is_some() || path.is_absolute() || is_of_caller(path);
            let access = if is_trusted { LocalAccess::read(path) } else { None };
            Ok((config, access))
        };
        let (config, access) = open(None, self.file()?)?;
        let of_dev_server = || {
            let (dev_server, access) =
                open(Some(DEV_SERVER_DIRECTORY), self.config.clone()).ok()?;
            access.filter(|_| data_dir::is_dev_server(&dev_server.node.data_dir))
        };
        Ok((config, access.or_else(of_dev_server)))
    }
}
