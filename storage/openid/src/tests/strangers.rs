//! Limits of the harm that a client can do to a user's sessions and to other clients.

use janua_state::identity::sessions::{EndReason, LogOut};
use janua_state::testing::{HOUR, org};

use super::*;

const OTHER: ClientId = ClientId::from_bytes([3; 16]);

impl Scene {
    /// Starts a family of another client than `APP`, with this limit of sessions.
    fn authorize_client(&mut self, client: &Client, number: u8, scope: &str, max: u32) {
        let approval = Approval { client: client.into(), ..approval(number, scope) };
        self.propose_as(acting(1), issue_code(number, approval)).expect("a code");
        let family = NewFamily { max, ..new_family(number) };
        self.issue(RedeemCode { client: client.id, family, ..redeem(number) }).expect("tokens");
    }

    fn session_ids(&self) -> Vec<janua_base::ids::SessionId> {
        self.list::<Session>(user(1)).iter().map(|it| it.id).collect()
    }
}

#[test]
fn a_refresh_of_a_self_registered_client_is_no_activity_of_the_browser() {
    let mut scene = Scene::new();
    let stranger = scene.propose(create_client(OTHER, Some(2))).unwrap();
    scene.authorize(2, approval(1, "openid"));
    scene.authorize_client(&stranger, 3, "openid", 3);
    let browser = |scene: &Scene| scene.get::<Session>((user(1), session(1))).unwrap();
    let before = browser(&scene);
    scene.pass(HOUR);
    scene.issue(Refresh { client: OTHER, ..refresh(3, 3, 4) }).unwrap();
    assert_eq!(browser(&scene), before);
    scene.issue(refresh(2, 2, 4)).unwrap();
    assert_ne!(browser(&scene), before);
}

#[test]
fn offline_sessions_displace_only_each_other() {
    let mut scene = Scene::new();
    let other = scene.propose(create_client(OTHER, None)).unwrap();
    let ordinary =
        Session { id: session(2), ..scene.get::<Session>((user(1), session(1))).unwrap() };
    let mut account = scene.user(1);
    account.sessions += 1;
    scene.change(|context| {
        context.put::<Session>((user(1), session(2)), &ordinary)?;
        Ok(context.put::<janua_state::identity::users::User>(user(1), &account)?)
    });
    scene.authorize(3, approval(1, "offline_access"));
    for number in [4, 5] {
        scene.authorize_client(&other, number, "offline_access", 4);
    }
    assert_eq!(scene.session_ids(), [1, 2, 3, 5].map(session), "those of the same client first");
    for number in [6, 7] {
        scene.authorize_client(&other, number, "offline_access", 2);
    }
    assert_eq!(scene.session_ids(), [1, 2, 7].map(session));
}

#[test]
fn the_client_of_a_document_is_notified_from_the_queue_of_self_registered_clients() {
    let mut scene = Scene::new();
    let document = Client::of_document("https://agent.example/client", settings());
    scene.authorize(2, approval(1, "openid"));
    scene.authorize_client(&document, 3, "openid", 3);
    scene.propose_as(acting(1), LogOut { token: None }).unwrap();
    for (queue, client) in [(true, document.id), (false, APP)] {
        let Logout { sequence, deliveries, .. } = scene.list::<Logout>(queue).remove(0);
        assert_eq!(deliveries.iter().map(|it| it.client).collect::<Vec<_>>(), [client]);
        scene
            .propose(ReportLogout { sequence, delivery: deliveries[0].clone(), is_final: true })
            .unwrap();
    }
    assert_eq!(scene.count::<Logout>(), 0);
}

#[test]
fn each_organization_has_only_the_scopes_of_its_own_consent() {
    let mut scene = Scene::new();
    let client = scene.get::<Client>(APP).unwrap();
    for (number, scope) in [(1, "openid"), (2, "openid email"), (3, "openid")] {
        let id = GrantId::new(1, 1);
        let named = Some(org(number));
        scene.change(|context| {
            Ok(Grant::extend(context, user(1), &client, &access(scope), named, id, 2)?)
        });
    }
    let grant = scene.get::<Grant>((user(1), APP)).unwrap();
    let covered = [1, 2, 3].map(|number| grant.covers(&access("email"), Some(org(number))));
    assert_eq!(covered, [false, true, false]);
}

/// A thief could otherwise start more families than fit into the entry of a password reset.
#[test]
fn a_new_password_ends_the_grant_of_a_self_registered_client_without_a_change_for_each_family() {
    let mut scene = Scene::new();
    let stranger = scene.propose(create_client(OTHER, Some(2))).unwrap();
    scene.authorize(2, approval(1, "openid"));
    scene.authorize_client(&stranger, 3, "openid", 3);
    scene.change(|context| Ok(context.end_all_sessions(user(1), EndReason::PasswordReset)?));
    let family = scene.get::<Family>((user(1), (OTHER, session(3)))).expect("it expires later");
    assert!(family.live(&scene.view(), scene.now).is_err());
    assert!(scene.is_alive(2));
}
