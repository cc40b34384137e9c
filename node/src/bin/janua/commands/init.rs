//! `janua init`: writes the configuration file and the key file of a production node.

use std::collections::BTreeMap;
use std::fs::{self, File, Metadata};
use std::io::{self, Write};
use std::net::{IpAddr, SocketAddr, TcpListener, ToSocketAddrs, UdpSocket};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, fchown};
use std::path::{Path, PathBuf};

use clap::Args;
use janua::config::{self, Config, Input, Source};
use janua_services::clock::{Clock, SystemClock};
use janua_storage::membership::node_identity::hex;
use toml::Table;
use url::Url;

use super::cluster::{founding, invite};
use crate::cli::key_and_value;
use crate::failure::{Failure, failed};
use crate::location::{INSTALLED_CONFIG, LOCAL_CONFIG};
use crate::output::{print, print_error, shell_word};
use crate::ownership::{become_owner, is_caller, next_user};

/// The file that the Debian package installs.
const EXAMPLE: &str = include_str!("../../../../packaging/debian/janua.toml");

/// `janua init`
#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  janua init id.example.com --email you@example.com\n  sudo janua serve"
)]
pub struct Init {
    /// The domain at which users sign in; its DNS record must lead to this machine
    #[arg(required_unless_present = "join", value_parser = public_url)]
    domain: Option<String>,
    /// Your contact address for the certificate authority [acme.email]
    #[arg(long, value_name = "ADDRESS")]
    email: Option<String>,
    /// Listen on 127.0.0.1:3000 for a proxy on this machine, which has the certificate
    #[arg(long)]
    behind_proxy: bool,
    /// Configure a further node, with the text from `janua cluster invite`
    #[arg(long, value_name = "TEXT", conflicts_with_all = ["domain", "behind_proxy"])]
    join: Option<String>,
    /// A further setting, such as --set cluster.listen=10.0.0.1:7000; can be repeated
    #[arg(long, value_name = "SECTION.KEY=VALUE", value_parser = key_and_value)]
    set: Vec<(String, String)>,
    /// The file to write [default: ./janua.toml; for root, /etc/janua/janua.toml of the package]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
}

fn public_url(domain: &str) -> Result<String, &'static str> {
    let url = Url::parse(&format!("https://{domain}")).ok();
    let url =
        url.filter(|url| url.domain().is_some() && !domain.contains(['/', '@', '?', '#', '*']));
    Ok(url.ok_or("must be a DNS name, such as id.example.com")?.origin().ascii_serialization())
}

/// Writes both files, or none.
pub fn run(command: &Init) -> Result<(), Failure> {
    let installed = Path::new(INSTALLED_CONFIG);
    let has_package = rustix::process::geteuid().is_root() && installed.exists();
    let default = if has_package { installed } else { Path::new(LOCAL_CONFIG) };
    let file = std::path::absolute(command.config.as_deref().unwrap_or(default)).map_err(failed)?;
    let is_example =
        file == installed && fs::read_to_string(&file).is_ok_and(|text| text == EXAMPLE);
    if !is_example && file.exists() {
        return Err(failed(format!("{} already exists: edit it, or remove it", file.display())));
    }
    let (config, given) =
        config::load_given(&command.inputs(&file)?).map_err(Failure::Configuration)?;
    write(&file, &to_toml(&given), &config, is_example)?;
    for problem in config::load_to_serve(&[Input::File(file.clone())]).err().unwrap_or_default() {
        print_error(&format!("warning: {problem}"));
    }
    if config.cluster.join.is_empty() && !config.cluster.listen.ip().is_loopback() {
        become_owner(&config.node.data_dir)?;
        founding::permit(&config.node.data_dir)?;
    }
    let sudo = if config.http.listen.port() < 1024 { "sudo " } else { "" };
    let start = match &command.config {
        _ if is_example => "sudo systemctl enable --now janua".into(),
        Some(file) => format!("{sudo}janua serve --config {}", shell_word(file)),
        None => format!("{sudo}janua serve"),
    };
    print(&format!(
        "Wrote {}.\nKeep a copy of {} elsewhere: the data cannot be read without its key.\n\n\
         Start the node:\n\n  {start}\n",
        file.display(),
        config.storage.key_file.as_ref().unwrap_or(&file).display()
    ))
}

impl Init {
    /// Returns the settings of the new file.
    fn inputs(&self, file: &Path) -> Result<Vec<Input>, Failure> {
        let mut settings = match &self.join {
            Some(text) => self.of_invitation(text)?,
            None => Table::new(),
        };
        let mut set = |key: &str, value: &str| drop(settings.insert(key.into(), value.into()));
        if let Some(url) = &self.domain {
            set("http.public_url", url);
        }
        if self.behind_proxy {
            set("http.listen", "127.0.0.1:3000");
            set("http.trusted_proxies", "127.0.0.1/32,::1/128");
        } else if self.join.is_none() {
            let has_ipv6 = route_to("[2001:db8::1]:443").is_some();
            let all = if has_ipv6 { "[::]" } else { "0.0.0.0" };
            set("http.listen", &format!("{all}:443"));
            set("http.redirect_listen", &format!("{all}:80"));
            set("acme.enabled", "true");
        }
        if let Some(email) = &self.email {
            set("acme.email", email);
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
        let damaged = "--join needs the complete text that `janua cluster invite` has printed";
        let mut settings = invite::parse(text).ok_or(Failure::Usage(damaged.into()))?;
        settings.insert("node.name".into(), format!("node-{}", random_hex::<3>()).into());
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

fn random_hex<const BYTES: usize>() -> String {
    hex(&<dyn Clock>::random::<BYTES>(&SystemClock::default()))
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
    let unwritable = |path: &Path, error: io::Error| {
        failed(format!("{} cannot be created: {error}", path.display()))
    };
    let (user, key_file) = (next_user(&config.node.data_dir)?, &config.storage.key_file);
    if let Some(key) = key_file {
        create(key, &random_hex::<32>(), user.as_ref()).map_err(|error| unwritable(key, error))?;
    }
    // The example keeps its owner and its mode: the service reads it, but cannot change it.
    let owner = user.filter(|user| is_caller(user.uid()));
    let written =
        if is_example { fs::write(file, text) } else { create(file, text, owner.as_ref()) };
    written.map_err(|error| {
        drop(key_file.as_ref().map(fs::remove_file));
        unwritable(file, error)
    })
}

fn create(path: &Path, text: &str, owner: Option<&Metadata>) -> io::Result<()> {
    let mut file = File::options().write(true).create_new(true).mode(0o600).open(path)?;
    if let Some(owner) = owner {
        fchown(&file, Some(owner.uid()), Some(owner.gid()))?;
    }
    file.write_all(text.as_bytes())?;
    file.sync_all()
}
