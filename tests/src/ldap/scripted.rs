//! A directory in the process of the test. It has the attributes, ranges and references of Active Directory.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use futures::SinkExt;
use ldap3_proto::LdapCodec;
use ldap3_proto::control::LdapControl;
use ldap3_proto::proto::{
    LdapBindCred, LdapBindRequest, LdapBindResponse, LdapFilter, LdapMsg, LdapOp,
    LdapPartialAttribute, LdapResult, LdapSearchRequest, LdapSearchResultEntry,
    LdapSearchResultReference,
};
use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio_util::codec::{Decoder, Framed};

use super::{BIND_DN, BIND_PASSWORD, PASSWORD, group_dn, user_dn};

/// The number of entries of a page, and of members of a range.
const PAGE: usize = 10;

/// A misbehaviour of the server.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Fault {
    #[default]
    None,
    /// Answers no request until the fault ends.
    Hang,
    /// Answers no bind of a user until the fault ends.
    DelayUserBinds,
    /// Closes the connection at each request.
    Close,
    /// Answers each search with these bytes, and closes the connection.
    Garbage(Vec<u8>),
    /// Ends each search after this number of entries, with the code 4.
    Truncate(usize),
    /// Announces a further page for ever.
    EndlessPages,
    /// Answers each request for members with the first range.
    RepeatedRange,
}

/// Values by the name of their attribute, in lower case.
type Attributes = BTreeMap<String, Vec<String>>;

#[derive(Default)]
struct State {
    entries: BTreeMap<String, Attributes>,
    fault: Fault,
    binds: Vec<String>,
    answers: BTreeMap<String, Option<LdapResult>>,
}

/// A running server.
pub struct ScriptedDirectory {
    pub port: u16,
    state: Arc<Mutex<State>>,
    _listener: JoinSet<()>,
}

impl ScriptedDirectory {
    /// Starts a server without users and groups.
    pub async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let port = listener.local_addr().expect("its address").port();
        let state = Arc::<Mutex<State>>::default();
        let mut tasks = JoinSet::new();
        let shared = state.clone();
        tasks.spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((stream, _)) = listener.accept().await {
                connections.spawn(serve(stream, shared.clone()));
            }
        });
        let server = Self { port, state, _listener: tasks };
        server.set(BIND_DN, "userPassword", &[BIND_PASSWORD]);
        server
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no holder panics")
    }

    /// The body that creates a connection.
    pub fn connection(&self) -> Value {
        super::connection("activeDirectory", self.port)
    }

    /// Adds a user with the email address `NAME@corp.example`. The id derives from the name.
    pub fn add_user(&self, name: &str) {
        for (attribute, value) in [
            ("objectClass", "user"),
            ("objectCategory", "person"),
            ("objectGUID", &format!("{name:\0<16}")),
            ("sAMAccountName", name),
            ("mail", &format!("{name}@corp.example")),
            ("userAccountControl", "512"),
            ("accountExpires", "9223372036854775807"),
            ("pwdLastSet", "1"),
            ("userPassword", PASSWORD),
        ] {
            self.set(&user_dn(name), attribute, &[value]);
        }
    }

    /// Adds or replaces a group.
    pub fn add_group(&self, name: &str, members: &[impl AsRef<str>]) {
        for (attribute, value) in
            [("objectClass", "group"), ("objectGUID", &format!("{name:\0>16}")), ("cn", name)]
        {
            self.set(&group_dn(name), attribute, &[value]);
        }
        self.set(
            &group_dn(name),
            "member",
            &members.iter().map(AsRef::as_ref).collect::<Vec<&str>>(),
        );
    }

    /// Replaces the values of an attribute. `userPassword` is the password.
    pub fn set(&self, dn: &str, attribute: &str, values: &[&str]) {
        let values = values.iter().map(|value| value.to_string()).collect();
        self.state().entries.entry(dn.into()).or_default().insert(attribute.to_lowercase(), values);
    }

    /// Deletes an entry.
    pub fn remove(&self, dn: &str) {
        self.state().entries.remove(dn).expect("an entry");
    }

    /// The number of binds that an entry has received.
    pub fn binds(&self, dn: &str) -> usize {
        self.state().binds.iter().filter(|bound| *bound == dn).count()
    }

    /// Sets code and message for all binds of an entry. With `None`, the password decides again.
    pub fn answer_binds(&self, dn: &str, answer: Option<(i64, &str)>) {
        self.state().answers.insert(dn.into(), answer.map(|(code, message)| result(code, message)));
    }

    /// Replaces the fault.
    pub fn fail(&self, fault: Fault) {
        self.state().fault = fault;
    }
}

async fn serve(stream: TcpStream, state: Arc<Mutex<State>>) -> Option<()> {
    stream.set_nodelay(true).ok()?;
    let mut framed = Framed::new(stream, LdapCodec::default());
    let fault = || state.lock().expect("no holder panics").fault.clone();
    loop {
        let LdapMsg { msgid, op, ctrl } = receive(framed.get_mut()).await?;
        let is_of_user = matches!(&op, LdapOp::BindRequest(bind) if bind.dn != BIND_DN);
        while fault() == Fault::Hang || (is_of_user && fault() == Fault::DelayUserBinds) {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let responses = match (fault(), op) {
            (Fault::Close, _) => return None,
            (_, LdapOp::BindRequest(bind)) => {
                vec![LdapMsg::new(msgid, state.lock().ok()?.bind(bind))]
            }
            (Fault::Garbage(bytes), _) => return framed.get_mut().write_all(&bytes).await.ok(),
            (_, LdapOp::SearchRequest(search)) => state.lock().ok()?.search(msgid, &search, &ctrl),
            _ => return None,
        };
        for response in responses {
            framed.send(response).await.ok()?;
        }
    }
}

/// Receives a request. Without its feature `strict`, the codec drops the attributes of a search.
async fn receive(stream: &mut TcpStream) -> Option<LdapMsg> {
    let mut bytes = Vec::new();
    while elements(&bytes).is_none_or(|all| all.is_empty()) {
        stream.read_buf(&mut bytes).await.ok().filter(|count| *count > 0)?;
    }
    let mut message = LdapCodec::default().decode(&mut bytes.as_slice().into()).ok()??;
    if let LdapOp::SearchRequest(search) = &mut message.op {
        let fields = elements(elements(elements(&bytes)?[0])?[1])?;
        let names = elements(fields.last()?)?.into_iter();
        search.attrs = names.map(|name| String::from_utf8_lossy(name).into_owned()).collect();
    }
    Some(message)
}

/// The contents of consecutive BER elements; `None` if one is incomplete.
fn elements(mut bytes: &[u8]) -> Option<Vec<&[u8]>> {
    let mut all = Vec::new();
    while let [_, first, rest @ ..] = bytes {
        let (digits, rest) = rest.split_at_checked(first.saturating_sub(0x80).into())?;
        let long = digits.iter().fold(0, |size, digit| size * 256 + usize::from(*digit));
        let (content, rest) =
            rest.split_at_checked(if digits.is_empty() { usize::from(*first) } else { long })?;
        all.push(content);
        bytes = rest;
    }
    Some(all)
}

impl State {
    fn bind(&mut self, LdapBindRequest { dn, cred, .. }: LdapBindRequest) -> LdapOp {
        let LdapBindCred::Simple(password) = cred else { panic!("no simple bind") };
        let stored = self.entries.get(&dn).and_then(|entry| entry.get("userpassword"));
        let is_accepted = password.is_empty() || stored.is_some_and(|all| all.contains(&password));
        let usual =
            if is_accepted { result(0, "") } else { result(49, "error, data 52e, v4563\0") };
        let res = self.answers.get(&dn).cloned().flatten().unwrap_or(usual);
        self.binds.push(dn);
        LdapOp::BindResponse(LdapBindResponse { res, saslcreds: None })
    }

    fn search(
        &self,
        id: i32,
        search: &LdapSearchRequest,
        controls: &[LdapControl],
    ) -> Vec<LdapMsg> {
        let cookie = match controls {
            [LdapControl::SimplePagedResults { cookie, .. }] => cookie.as_slice(),
            _ => &[],
        };
        let start: usize = String::from_utf8_lossy(cookie).parse().unwrap_or(0);
        let (size, code) =
            if let Fault::Truncate(size) = self.fault { (size, 4) } else { (PAGE, 0) };
        let found = self
            .entries
            .iter()
            .filter(|(dn, entry)| dn.ends_with(&search.base) && matches(&search.filter, entry));
        let reference =
            LdapSearchResultReference { uris: vec!["ldap://zones.corp.example".into()] };
        let mut responses = vec![LdapMsg::new(id, LdapOp::SearchResultReference(reference))];
        for (dn, entry) in found.skip(start).take(size) {
            let attributes =
                search.attrs.iter().filter_map(|name| self.attribute(entry, name)).collect();
            let entry = LdapSearchResultEntry { dn: dn.clone(), attributes };
            responses.push(LdapMsg::new(id, LdapOp::SearchResultEntry(entry)));
        }
        let has_more = responses.len() > size || self.fault == Fault::EndlessPages;
        let code = if has_more && controls.is_empty() { 4 } else { code };
        let cookie = if has_more { (start + size).to_string().into_bytes() } else { Vec::new() };
        let page = LdapControl::SimplePagedResults { size: 0, cookie };
        responses.push(LdapMsg::new_with_ctrls(
            id,
            LdapOp::SearchResultDone(result(code, "")),
            vec![page],
        ));
        responses
    }

    fn attribute(&self, entry: &Attributes, requested: &str) -> Option<LdapPartialAttribute> {
        let (name, range) = requested.split_once(";range=").unwrap_or((requested, "0-*"));
        let start: usize = if self.fault == Fault::RepeatedRange {
            0
        } else {
            range.strip_suffix("-*")?.parse().ok()?
        };
        let values = entry.get(&name.to_lowercase())?;
        let atype = match values.len() {
            0..=PAGE => name.to_uppercase(),
            count if start + PAGE < count => format!("{name};range={start}-{}", start + PAGE - 1),
            _ => format!("{name};Range={start}-*"),
        };
        let vals =
            values.iter().skip(start).take(PAGE).map(|value| value.clone().into_bytes()).collect();
        Some(LdapPartialAttribute { atype, vals })
    }
}

fn matches(filter: &LdapFilter, entry: &Attributes) -> bool {
    match filter {
        LdapFilter::And(all) => all.iter().all(|one| matches(one, entry)),
        LdapFilter::Or(all) => all.iter().any(|one| matches(one, entry)),
        LdapFilter::Not(one) => !matches(one, entry),
        LdapFilter::Present(name) => entry.contains_key(&name.to_lowercase()),
        LdapFilter::Equality(name, value) => entry
            .get(&name.to_lowercase())
            .into_iter()
            .flatten()
            .any(|one| one.eq_ignore_ascii_case(value.trim())),
        other => panic!("{other:?} is not supported"),
    }
}

fn result(code: i64, message: &str) -> LdapResult {
    let code = code.try_into().expect("a known code");
    LdapResult { code, matcheddn: String::new(), message: message.into(), referral: Vec::new() }
}
