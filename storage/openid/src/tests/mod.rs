//! Steps that the tests of the OpenID provider share, and the tests of its small records.

mod admission;
mod clients;
mod families;
mod forward_auth;
mod saml_clients;
mod strangers;
mod workloads;

use std::time::Duration;

use janua_base::pkce::{Challenge, Proof};
use janua_base::refresh_token::{PresentedToken, TokenHashes};
use janua_base::secret::SecretHash;
use janua_state::frame::command::Rejection;
use janua_state::frame::record::Record;
use janua_state::identity::sessions::{Browser, Holder, Session};
use janua_state::identity::tenants::{Algorithm, SigningKey, Tenant};
use janua_state::testing::{
    DAY, START, TENANT, World, acting, encrypted, golden, replay, secret, session, token, user,
};

use crate::*;

const APP: ClientId = ClientId::from_bytes([1; 16]);
const API: ResourceServerId = ResourceServerId::from_bytes([2; 16]);
const CALLBACK: &str = "https://app.example/callback";
const LIFETIMES: Lifetimes = Lifetimes { offline: DAY, sliding_ttl_ms: None };

/// Records whose changes need no event: steps of a request, tokens, and times of the last use.
const BOOKKEEPING: &[u16] = &[
    Session::KIND,
    Grant::KIND,
    IssuerKeys::KIND,
    PushedRequest::KIND,
    code::Code::KIND,
    DeviceAuthorization::KIND,
    device::UserCode::KIND,
    Family::KIND,
    SpentId::KIND,
    Logout::KIND,
    logout::IdleCheck::KIND,
];

type Issued = Result<Box<Issuance>, Denial>;

fn settings() -> ClientSettings {
    ClientSettings {
        name: "App".into(),
        redirect_uris: vec![CALLBACK.into()],
        backchannel_logout_uri: Some("https://app.example/logout".into()),
        requires_verified_email: false,
        ..ClientSettings::default()
    }
}

fn create_client(id: ClientId, max_unused: Option<u32>) -> CreateClient {
    let registration = max_unused.map(|max_unused| Registration {
        sender: token(1),
        max_unused,
        max_of_sender: 10,
    });
    CreateClient { id, chosen_id: None, settings: settings(), secret: token(0), registration }
}

fn access(scope: &str) -> Access {
    Access { scopes: scope.split(' ').map(String::from).collect(), resource: None }
}

/// An approval that creates the grant with this number.
fn approval(number: u8, scope: &str) -> Approval {
    Approval {
        client: ClientRef::Stored(APP),
        access: access(scope),
        organization: None,
        has_consented: true,
        address: None,
        grant: GrantId::new(1, number.into()),
        max_grants: 2,
    }
}

fn issue_code(number: u8, approval: Approval) -> IssueCode {
    let redirect_uri = CALLBACK.into();
    let challenge = Some(Challenge::of("verifier"));
    let binding = CodeBinding { redirect_uri, challenge, nonce: None, dpop_key: None };
    IssueCode { code: secret(9, number), approval, binding, pushed: None }
}

/// A family whose id and first refresh token have this number.
fn new_family(number: u8) -> NewFamily {
    NewFamily {
        id: session(number),
        token: TokenHashes { family: token(number), secret: token(number) },
        resource: None,
        dpop_key: None,
        lifetimes: LIFETIMES,
        max: 3,
    }
}

fn redeem(number: u8) -> RedeemCode {
    RedeemCode {
        code: secret(9, number),
        client: APP,
        redirect_uri: Some(CALLBACK.into()),
        proof: Proof::Verifier(Challenge::of("verifier")),
        is_for_cookie: false,
        family: new_family(number),
    }
}

fn refresh(family: u8, presented: u8, successor: u8) -> Refresh {
    let hashes = TokenHashes { family: token(family), secret: token(presented) };
    Refresh {
        client: APP,
        presented: PresentedToken { user: user(1), session: session(family), hashes },
        salt: [successor; 32],
        successor: token(successor),
        scope: None,
        resource: None,
        dpop_key: None,
        lifetimes: LIFETIMES,
    }
}

/// A tenant with the client `APP` and with user 1, whose session 1 is that of a browser.
struct Scene(World);

impl std::ops::Deref for Scene {
    type Target = World;

    fn deref(&self) -> &World {
        &self.0
    }
}

impl std::ops::DerefMut for Scene {
    fn deref_mut(&mut self) -> &mut World {
        &mut self.0
    }
}

impl Scene {
    fn new() -> Self {
        Self::with(|world| drop(world.register(1).expect("a session")))
    }

    fn with(register: impl FnOnce(&mut World)) -> Self {
        let mut world = World::with_extension(&CAPABILITY, BOOKKEEPING);
        register(&mut world);
        let key = (user(1), session(1));
        let browser = Browser::new(token(1), START);
        let holder = Holder::Browser(Box::new(browser));
        let kept = Session { holder, ..world.get::<Session>(key).expect("a session") };
        world.change(|context| Ok(context.put::<Session>(key, &kept)?));
        world.propose(create_client(APP, None)).expect("a client");
        Self(world)
    }

    fn issue<C>(&mut self, command: C) -> Issued
    where
        C: janua_state::frame::command::Command<Reply = Verdict<Box<Issuance>>>,
    {
        self.propose(command).expect("a verdict").into_result()
    }

    /// Starts the family with this number.
    fn authorize(&mut self, number: u8, approval: Approval) -> Box<Issuance> {
        self.propose_as(acting(1), issue_code(number, approval)).expect("a code");
        self.issue(redeem(number)).expect("tokens")
    }

    fn is_alive(&self, number: u8) -> bool {
        let family = self.get::<Family>((user(1), (APP, session(number))));
        family.is_some_and(|it| it.live(&self.view(), self.now).is_ok())
    }

    fn change_client(&mut self, change: impl FnOnce(&mut ClientSettings)) -> Client {
        let Client { mut settings, revision, .. } = self.get::<Client>(APP).expect("a client");
        change(&mut settings);
        let update = UpdateClient { id: APP, revision, settings, secret: token(7) };
        self.propose(update).expect("a client")
    }

    fn revoke_family(&mut self, number: u8) {
        self.propose(RevokeFamily { key: (user(1), (APP, session(number))) }).expect("an end");
    }

    fn revoke_grant(&mut self, number: u8) -> Result<(), Rejection> {
        self.propose(RevokeGrant { user: user(1), id: GrantId::new(1, number.into()) })
    }
}

#[test]
fn a_pushed_request_starts_in_time_and_yields_one_code() {
    let mut scene = Scene::new();
    for number in [1, 2] {
        scene.propose(Push { hash: token(number), client: APP, parameters: "a=b".into() }).unwrap();
    }
    let open = |number, client| OpenPushed { hash: token(number), client };
    assert_eq!(scene.propose(open(1, ClientId::new(1, 1))), Err(Rejection::InvalidToken));
    scene.propose(open(1, APP)).unwrap();
    scene.pass(PUSHED_TTL);
    assert_eq!(scene.propose(open(2, APP)), Err(Rejection::InvalidToken));
    let issue =
        |code| IssueCode { pushed: Some(token(1)), ..issue_code(code, approval(1, "openid")) };
    assert_eq!(scene.propose_as(acting(1), issue(1)), Ok(()));
    assert_eq!(scene.propose_as(acting(1), issue(2)), Err(Rejection::InvalidToken));
}

#[test]
fn a_device_receives_tokens_once_after_the_approval() {
    let mut scene = Scene::new();
    let start = |number: u8| StartDevice {
        device_code: token(number),
        request: DeviceRequest {
            client: APP,
            client_id: APP.to_string(),
            access: access("openid"),
            user_code: number.to_string(),
            organization: None,
        },
    };
    let poll = |code| RedeemDevice { device_code: token(code), client: APP, family: new_family(5) };
    let decide = |code: u8, approval| DecideDevice { user_code: code.to_string(), approval };
    (1..=3).for_each(|number| scene.propose(start(number)).unwrap());
    assert_eq!(scene.propose(start(1)), Err(Rejection::UserCodeTaken));
    assert_eq!(scene.issue(poll(1)), Err(Denial::Pending));
    let wider = decide(1, Some(approval(1, "openid email")));
    assert_eq!(scene.propose_as(acting(1), wider), Err(Rejection::InvalidToken));
    scene.propose_as(acting(1), decide(1, Some(approval(1, "openid")))).unwrap();
    scene.propose_as(acting(1), decide(2, None)).unwrap();
    assert_eq!(scene.propose_as(acting(1), decide(2, None)), Err(Rejection::InvalidToken));
    assert!(scene.issue(poll(1)).is_ok());
    assert!(scene.get::<Session>((user(1), session(5))).is_some(), "a session of its own");
    assert_eq!(scene.issue(poll(1)), Err(Denial::Unknown));
    assert_eq!(scene.issue(poll(2)), Err(Denial::Refused));
    scene.pass(DEVICE_TTL);
    assert_eq!(scene.issue(poll(3)), Err(Denial::DeviceCodeExpired));
}

#[test]
fn an_id_is_spent_by_one_request_and_its_retries() {
    let mut scene = Scene::new();
    let expires = START.after(Duration::from_secs(60));
    let spend = |id, operation| Spend { digest: token(id), spent: SpentId { expires, operation } };
    let attempts = [(1, None), (1, None), (2, Some([1; 3])), (2, Some([1; 3])), (2, Some([2; 3]))];
    let results = attempts.map(|(id, operation)| scene.propose(spend(id, operation)).unwrap());
    assert_eq!(results, [true, false, true, true, false]);
    let in_login = [1, 3].map(|id| scene.propose(SpendInLogin(spend(id, None))).unwrap());
    assert_eq!(in_login, [false, true]);
    scene.pass(Duration::from_secs(60));
    scene.sweep();
    assert_eq!((scene.count::<SpentId>(), scene.propose(spend(1, None))), (0, Ok(false)));
}

#[test]
fn only_the_current_signing_key_receives_provider_keys() {
    let mut scene = Scene::new();
    let add = |number, kid: &str| {
        let kid = kid.into();
        let algorithm = Algorithm::RS256;
        let private = encrypted(b"key");
        let key = SigningKey {
            number,
            kid,
            algorithm,
            created: START,
            retires: None,
            private,
            public: None,
        };
        AddKeys(IssuerKeys { rs256: key.clone(), es256: key })
    };
    for signing_key in [1, 2] {
        let tenant = Tenant {
            id: "default".parse().unwrap(),
            number: TENANT,
            name: String::new(),
            slug: String::new(),
            created: START,
            settings: "{}".into(),
            revision: 0,
            key: encrypted(b"key"),
            signing_key,
        };
        scene.change(|context| Ok(context.put::<Tenant>((), &tenant)?));
        for (number, kid) in [(3, "other"), (signing_key, "first"), (signing_key, "second")] {
            scene.propose(add(number, kid)).unwrap();
        }
        assert_eq!(scene.list::<IssuerKeys>(()), [add(signing_key, "first").0]);
    }
}

#[test]
fn a_logout_remains_until_its_last_attempt() {
    let mut scene = Scene::new();
    scene.authorize(2, approval(1, "openid"));
    scene.revoke_family(2);
    scene.propose_as(acting(1), janua_state::identity::sessions::LogOut { token: None }).unwrap();
    let [Logout { sequence, session: ended, deliveries, .. }] = &scene.list::<Logout>(())[..]
    else {
        panic!("no logout");
    };
    assert_eq!((*ended, deliveries.len()), (session(1), 1));
    let delivery = LogoutDelivery { failures: 1, ..deliveries[0].clone() };
    scene
        .propose(ReportLogout { sequence: *sequence, delivery: delivery.clone(), is_final: false })
        .unwrap();
    assert_eq!(
        scene.get::<Logout>((false, *sequence)).unwrap().deliveries,
        std::slice::from_ref(&delivery)
    );
    scene.propose(ReportLogout { sequence: *sequence, delivery, is_final: true }).unwrap();
    assert_eq!(scene.count::<Logout>(), 0);
}

#[test]
fn a_secret_is_rotated_and_a_client_deleted() {
    let mut scene = Scene::new();
    let secrets = |scene: &Scene| -> Vec<SecretHash> {
        scene.get::<Client>(APP).unwrap().secrets(scene.now).collect()
    };
    for number in [1, 2] {
        scene.propose(RotateSecret { id: APP, secret: token(number), has_grace: true }).unwrap();
    }
    assert_eq!(secrets(&scene), [token(2), token(1)]);
    scene.pass(DAY);
    assert_eq!(secrets(&scene), [token(2)]);
    scene.authorize(2, approval(1, "openid offline_access"));
    scene.propose(DeleteClient { id: APP }).unwrap();
    assert_eq!(
        [scene.count::<Grant>(), scene.count::<Family>(), scene.count::<Session>()],
        [0, 0, 1]
    );
}

#[test]
fn a_resource_server_limits_the_scopes_and_the_life_of_its_tokens() {
    let mut scene = Scene::new();
    let scope = |name: &str| Scope { name: name.into(), description: String::new(), groups: None };
    let create = |id, identifier: &str| {
        CreateResourceServer(ResourceServer {
            id,
            name: "API".into(),
            identifier: identifier.into(),
            scopes: vec![scope("read"), scope("write"), scope("admin")],
            claims: Vec::new(),
            algorithm: None,
            access_ttl: None,
            allows_self_registered: false,
            history: RightsHistory::default(),
            created: START,
        })
    };
    scene.propose(create(API, "https://api.example")).unwrap();
    let twin = create(ResourceServerId::new(1, 1), "https://api.example/");
    assert_eq!(scene.propose(twin), Err(Rejection::IdentifierTaken));
    let identifier = "https://api.example".into();
    let scopes = access("read write").scopes;
    let client = scene.change_client(|client| {
        client.resources = vec![ClientResource { server: API, identifier, scopes }];
    });
    let granted =
        client.access(&scene.view(), Some("admin x write read"), Some("https://api.example/"));
    let approval = Approval { access: granted.unwrap(), ..approval(1, "") };
    assert_eq!(scene.authorize(2, approval).scopes, ["read", "write"]);
    let other = Refresh { resource: Some("https://other.example".into()), ..refresh(2, 2, 3) };
    assert_eq!(scene.issue(other), Err(Denial::Target));
    let update = UpdateResourceServer {
        id: API,
        name: None,
        scopes: Some(vec![scope("read")]),
        claims: None,
        algorithm: None,
        access_ttl: None,
        allows_self_registered: None,
    };
    scene.propose(update).unwrap();
    assert_eq!(scene.issue(refresh(2, 2, 3)).unwrap().scopes, ["read"]);
    scene.propose(DeleteResourceServer { id: API }).unwrap();
    scene.propose(create(ResourceServerId::new(1, 1), "https://api.example")).unwrap();
    assert!(!scene.is_alive(2));
}

#[test]
fn everything_that_was_ever_written_is_read_and_written_alike() {
    golden::check(golden::formats([&CAPABILITY]));
}

#[test]
fn the_recorded_log_replays_to_its_digests() {
    World::with_extension(&CAPABILITY, BOOKKEEPING);
    replay::check();
}
