//! `janua init`: writes the configuration file and the key file of a production node, and permits a new cluster.

mod store;

use std::collections::BTreeMap;
use std::fs::{self, File, Metadata, Permissions};
use std::io::{self, IsTerminal, Write};
use std::net::{IpAddr, SocketAddr, TcpListener, ToSocketAddrs, UdpSocket};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, fchown};
use std::path::{Path, PathBuf};

use clap::Args;
use janua::config::{self, Config, Input, Source};
use janua::serve::{data_dir, permission, wiring};
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_engine::reject_obsolete;
use janua_services::clock::{Clock, SystemClock};
use janua_storage::membership::node_identity::hex;
use toml::Table;
use url::Url;

use self::store::StoreLocation;
use super::cluster::invite;
use super::config_check::load_as_node;
use crate::cli::key_and_value;
use crate::failure::{Failure, failed};
use crate::location::{INSTALLED_CONFIG, LOCAL_CONFIG};
use crate::output::{print, print_error, shell_word};
use crate::ownership::{as_owner, is_caller, next_user};

/// The file that the Debian package installs.
const EXAMPLE: &str = include_str!("../../../../../packaging/debian/janua.toml");

/// `janua init`
#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  janua init id.example.com --email you@example.com --backup s3://bucket/janua\n  sudo janua serve"
)]
pub struct Init {
    /// The domain at which users sign in; its DNS record must point to this machine
    #[arg(required_unless_present = "join", value_parser = public_url)]
    domain: Option<String>,
    /// Your contact address for the certificate authority [acme.email]
    #[arg(long, value_name = "ADDRESS")]
    email: Option<String>,
    /// Listen on 127.0.0.1:3000 for a reverse proxy on this machine that terminates TLS
    #[arg(long)]
    behind_proxy: bool,
    /// Store a daily backup there, and the changes every 10 seconds; prints the recovery key. A bucket needs the AWS_ environment variables
    #[arg(long, value_name = "DIRECTORY|s3://BUCKET/FOLDER", value_parser = StoreLocation::parse)]
    backup: Option<StoreLocation>,
    /// Join an existing cluster; reads the invitation of `janua cluster invite` from standard input
    #[arg(long, conflicts_with_all = ["domain", "behind_proxy", "backup"])]
    join: bool,
    /// Any other setting, such as --set cluster.listen=10.0.0.1:7000; can be repeated
    #[arg(long, value_name = "SECTION.KEY=VALUE", value_parser = key_and_value)]
    set: Vec<(String, String)>,
    /// The file to write [default: ./janua.toml; as root with the package installed, /etc/janua/janua.toml]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
}

fn public_url(domain: &str) -> Result<String, &'static str> {
    let url = Url::parse(&format!("https://{domain}")).ok();
    let url =
        url.filter(|url| url.domain().is_some() && !domain.contains(['/', '@', '?', '#', '*']));
    Ok(url.ok_or("must be a DNS name, such as id.example.com")?.origin().ascii_serialization())
}

/// The origin of the node's data.
enum DataOrigin {
    /// A new cluster, with the recovery key of its backups.
    NewCluster(Option<RecoveryKey>),
    DataDirectory,
    OtherNodes,
    Backup,
}

/// Writes both files, or none.
pub fn run(command: &Init) -> Result<(), Failure> {
    let installed = Path::new(INSTALLED_CONFIG);
    let has_package = rustix::process::geteuid().is_root() && installed.exists();
    let default = if has_package { installed } else { Path::new(LOCAL_CONFIG) };
    let file = std::path::absolute(command.config.as_deref().unwrap_or(default)).map_err(failed)?;
    let is_example =
        file == installed && fs::read_to_string(&file).is_ok_and(|text| text == EXAMPLE);
    if !is_example {
        require_missing(&file)?;
    }
    let (config, given) = command.load(&file)?;
    as_owner(&config.node.data_dir, || reject_obsolete(&config.node.data_dir).map_err(failed))?;
    if let Some(key) = &config.storage.key_file {
        require_missing(key)?;
    }
    let origin = command.find_origin(&config)?;
    write(&file, &to_toml(&given), &config, is_example)?;
    let finish = || -> Result<(), Failure> {
        prepare_data_directory(&config, &origin)?;
        if let Some(directory) = config.backup.directory.as_ref().filter(|_| is_example) {
            store::open_sandbox(directory)?;
        }
        print(&command.report(&file, &config, &origin, is_example))
    };
    if let Err(failure) = finish() {
        // Invariant: a failure, even of the printing, undoes the setup. Otherwise the cluster would encrypt
        // its backups with a recovery key that nobody has seen.
        let directory = &config.node.data_dir;
        drop(as_owner(directory, || Ok(permission::discard(directory)?)));
        drop(config.storage.key_file.as_ref().map(fs::remove_file));
        drop(if is_example { fs::write(&file, EXAMPLE) } else { fs::remove_file(&file) });
        return Err(failure);
    }
    if command.config.is_none() && !has_package && installed.exists() {
        print_error(&format!(
            "warning: the package's service reads only {INSTALLED_CONFIG}. To use the service, run this command with sudo instead."
        ));
    }
    if config.backup.session_token.is_some() {
        print_error("warning: backups fail once backup.session_token expires: use an access key");
    }
    if let Err(Failure::Configuration(problems)) = load_as_node(&[Input::File(file)]) {
        for problem in problems {
            print_error(&format!("warning: {problem}"));
        }
    }
    Ok(())
}

fn require_missing(file: &Path) -> Result<(), Failure> {
    if file.exists() {
        return Err(failed(format!("{} already exists: keep it, or move it away", file.display())));
    }
    Ok(())
}

/// Discards the permission of an earlier run, and writes that of a new cluster.
fn prepare_data_directory(config: &Config, origin: &DataOrigin) -> Result<(), Failure> {
    let directory = &config.node.data_dir;
    as_owner(directory, || {
        permission::discard(directory)?;
        let DataOrigin::NewCluster(key) = origin else { return Ok(()) };
        if let Some(key) = key {
            let recipient = key.recipient().map_err(failed)?;
            let wrapping = wiring::wrapping_keys(config)?;
            permission::write_recipient(directory, &recipient, &wrapping, random())?;
        }
        Ok(permission::grant(directory)?)
    })
}

impl Init {
    /// Returns the configuration, and the values of the new file.
    ///
    /// Decision: the file receives the `AWS_` variables of a bucket, because `sudo` and the service lack them.
    fn load(&self, file: &Path) -> Result<(Config, Table), Failure> {
        let mut inputs = self.inputs(file)?;
        inputs.push(Input::variables(&["AWS_"]));
        config::load_given(&inputs, true).map_err(|problems| {
            if problems.iter().any(|problem| problem.key == "backup.access_key_id") {
                print_error(
                    "A bucket needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. sudo passes them only with -E.",
                );
            }
            Failure::Configuration(problems)
        })
    }

    /// Looks for data and backups. Only the store of `--backup` must be usable.
    fn find_origin(&self, config: &Config) -> Result<DataOrigin, Failure> {
        let has_backups = match store::prepare(config) {
            Err(Failure::Operation(problem)) if self.backup.is_none() => {
                print_error(&format!("warning: {problem}"));
                false
            }
            prepared => prepared?,
        };
        Ok(if data_dir::has_data(&config.node.data_dir) {
            DataOrigin::DataDirectory
        } else if !config.cluster.join.is_empty() {
            DataOrigin::OtherNodes
        } else if has_backups {
            DataOrigin::Backup
        } else {
            DataOrigin::NewCluster(self.backup.is_some().then(|| RecoveryKey::new(random())))
        })
    }

    /// Lists the things to keep, and the next commands.
    fn report(
        &self,
        file: &Path,
        config: &Config,
        origin: &DataOrigin,
        is_service: bool,
    ) -> String {
        let sudo = if is_service || config.http.listen.port() < 1024 { "sudo " } else { "" };
        let flag = self.config.as_ref().map(|file| format!(" --config {}", shell_word(file)));
        let janua = |words: &str| format!("{sudo}janua {words}{}", flag.as_deref().unwrap_or(""));
        let start =
            if is_service { "sudo systemctl enable --now janua".into() } else { janua("serve") };
        let key_file = config.storage.key_file.as_deref().unwrap_or(file).display();
        let next = match origin {
            DataOrigin::NewCluster(None) | DataOrigin::OtherNodes => {
                format!("Start the node:\n\n  {start}")
            }
            DataOrigin::NewCluster(Some(key)) => format!(
                "This recovery key decrypts the backups. It is shown only once, and no file has it:\n\n  {}\n\n\
                 Keep it apart from this machine and the backups. Also keep this `janua init` command,\n\
                 the credentials of the store, and your later changes of the configuration.\n\
                 On a new machine, the same command prints the further steps.\n\n\
                 The store has no backups, so the node creates an empty cluster.\n\
                 If you expected backups, do not start it: check the location and its mount.\n\n\
                 Start the node:\n\n  {start}",
                *key.expose()
            ),
            DataOrigin::DataDirectory => format!(
                "{} has data, so the node stays in that cluster.\n\
                 If the data had a key file, copy its content into {key_file}. Start the node:\n\n  {start}",
                config.node.data_dir.display()
            ),
            DataOrigin::Backup => format!(
                "The store has backups, so the node creates no new cluster.\n\
                 Save their key as recovery.key, restore the latest one, and start the node:\n\n  {}\n  {start}\n\n\
                 Unless this is a drill, then run `{}`.\n\
                 For an empty cluster, run `{}` instead of the restore.",
                janua("restore --scheduled latest --recovery-key-file recovery.key"),
                janua("cluster resume"),
                janua("cluster init")
            ),
        };
        format!(
            "Wrote {}.\nKeep a copy of {key_file} elsewhere: the data directory cannot be read without its key.\n\n{next}\n",
            file.display()
        )
    }

    /// Returns the settings of the new file.
    fn inputs(&self, file: &Path) -> Result<Vec<Input>, Failure> {
        let mut settings =
            if self.join { self.of_invitation(&read_invitation()?)? } else { Table::new() };
        let mut set = |key: &str, value: &str| drop(settings.insert(key.into(), value.into()));
        if let Some(url) = &self.domain {
            set("http.public_url", url);
        }
        if self.behind_proxy {
            set("http.listen", "127.0.0.1:3000");
            set("http.trusted_proxies", "127.0.0.1/32,::1/128");
        } else if !self.join {
            let has_ipv6 = route_to("[2001:db8::1]:443").is_some();
            let all = if has_ipv6 { "[::]" } else { "0.0.0.0" };
            set("http.listen", &format!("{all}:443"));
            set("http.redirect_listen", &format!("{all}:80"));
            set("acme.enabled", "true");
        }
        if let Some(email) = &self.email {
            set("acme.email", email);
        }
        for (key, value) in self.backup.iter().flat_map(StoreLocation::settings) {
            set(key, value);
        }
        let beside = |name| file.with_file_name(name).display().to_string();
        let is_installed = file == Path::new(INSTALLED_CONFIG);
        let data_dir = if is_installed { "/var/lib/janua/data".into() } else { beside("data") };
        set("node.data_dir", &data_dir);
        if !self.sets("storage.key_secret") {
            set("storage.key_file", &beside("janua.key"));
        }
        let given = self.set.iter().map(|(key, value)| (key.clone(), value.as_str().into()));
        Ok(vec![
            Input::Table(Source::File(file.into()), settings),
            Input::Table(Source::Flag("--set".into()), given.collect()),
        ])
    }

    fn sets(&self, key: &str) -> bool {
        self.set.iter().any(|(given, _)| given == key)
    }

    /// Returns the settings of the inviting node, with a new name and the addresses of this machine.
    fn of_invitation(&self, text: &str) -> Result<Table, Failure> {
        let damaged = "--join needs the complete invitation of `janua cluster invite` on standard input; a terminal cuts a long one, so use a pipe or a file";
        let mut settings = invite::parse(text).ok_or(Failure::Usage(damaged.into()))?;
        settings.insert("node.name".into(), format!("node-{}", hex(&random::<3>())).into());
        let inviter = settings.get("cluster.join").and_then(|members| members.get(0)?.as_str());
        let Some((own, inviter)) = inviter.and_then(route_to) else {
            let problem = "no route leads to the cluster: add --set cluster.listen=ADDRESS:7000";
            return if self.sets("cluster.listen") { Ok(settings) } else { Err(failed(problem)) };
        };
        let mut listen = SocketAddr::new(own, inviter.port());
        if own == inviter.ip() {
            listen =
                TcpListener::bind((own, 0)).and_then(|free| free.local_addr()).map_err(failed)?;
        }
        settings.insert("cluster.listen".into(), listen.to_string().into());
        for (_, value) in settings.iter_mut().filter(|(key, _)| key.ends_with("listen")) {
            if let Some(Ok(address)) = value.as_str().map(str::parse::<SocketAddr>)
                && address.ip() == inviter.ip()
            {
                *value = SocketAddr::new(own, address.port()).to_string().into();
            }
        }
        Ok(settings)
    }
}

/// Returns the address from which this machine reaches a host and port, and their address. It sends nothing there.
fn route_to(target: &str) -> Option<(IpAddr, SocketAddr)> {
    target.to_socket_addrs().ok()?.find_map(|target| {
        let socket = UdpSocket::bind(if target.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" }).ok()?;
        socket.connect(target).ok()?;
        Some((socket.local_addr().ok()?.ip(), target))
    })
}

/// Reads the first line of standard input that is not blank.
fn read_invitation() -> Result<String, Failure> {
    if io::stdin().is_terminal() {
        print_error("Paste the invitation of `janua cluster invite`, and press Enter:");
    }
    let line = io::stdin().lines().find(|line| !line.as_ref().is_ok_and(|it| it.trim().is_empty()));
    Ok(line.transpose().map_err(failed)?.unwrap_or_default())
}

fn random<const BYTES: usize>() -> [u8; BYTES] {
    <dyn Clock>::random::<BYTES>(&SystemClock::default())
}

fn to_toml(given: &Table) -> String {
    let mut sections = BTreeMap::new();
    for (key, value) in given {
        let (section, key) = key.rsplit_once('.').unwrap_or_default();
        let text = sections.entry(section).or_insert_with(|| format!("\n[{section}]\n"));
        text.push_str(&format!("{key} = {value}\n"));
    }
    let sections: String = sections.into_values().collect();
    format!("# Configuration of Janua. Check a change with `janua config check`.\n{sections}")
}

/// Writes the key file and the configuration, so that the node can read them after it has left root.
fn write(file: &Path, text: &str, config: &Config, is_example: bool) -> Result<(), Failure> {
    let user = next_user(&config.node.data_dir)?;
    let key_file = &config.storage.key_file;
    if let Some(key) = key_file {
        create(key, &hex(&random::<32>()), user.as_ref())
            .map_err(|error| unwritable(key, &error))?;
    }
    let written = if is_example {
        replace_example(file, text, user.as_ref())
    } else {
        create(file, text, user.filter(|user| is_caller(user.uid())).as_ref())
    };
    written.map_err(|error| {
        drop(key_file.as_ref().map(fs::remove_file));
        unwritable(file, &error)
    })
}

fn unwritable(path: &Path, error: &io::Error) -> Failure {
    failed(format!("{} cannot be created: {error}", path.display()))
}

/// Replaces the text of the example. Only the service can read its secrets, and it cannot change them.
fn replace_example(path: &Path, text: &str, service: Option<&Metadata>) -> io::Result<()> {
    let mut file = File::options().write(true).open(path)?;
    fchown(&file, None, service.map(MetadataExt::gid))?;
    file.set_permissions(Permissions::from_mode(0o640))?;
    file.set_len(0)?;
    file.write_all(text.as_bytes())?;
    file.sync_all()
}

fn create(path: &Path, text: &str, owner: Option<&Metadata>) -> io::Result<()> {
    let mut file = File::options().write(true).create_new(true).mode(0o600).open(path)?;
    if let Some(owner) = owner {
        fchown(&file, Some(owner.uid()), Some(owner.gid()))?;
    }
    file.write_all(text.as_bytes())?;
    file.sync_all()
}
