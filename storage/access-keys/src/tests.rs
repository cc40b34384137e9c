//! Access keys: their permissions, limits and ends.

use janua_base::ids::{ConnectionId, LdapConnectionId};
use janua_base::secret::SecretHash;
use janua_state::frame::authorization::Principal;
use janua_state::frame::capability::Capability;
use janua_state::frame::command::Rejection;
use janua_state::frame::notice::NoticeKind;
use janua_state::frame::permission::{Permission, Permissions};
use janua_state::identity::callbacks::Callbacks;
use janua_state::identity::organizations::{Delete, Member, RemoveMember, SetRole};
use janua_state::identity::roles::{
    CreateRole, CustomRoleId, DeleteRole, Role, RoleId, SystemRole,
};
use janua_state::identity::sessions::{ProviderEnd, Session};
use janua_state::identity::tenants::Tenant;
use janua_state::identity::users::{LdapIdentity, SuspendedBy, suspend};
use janua_state::testing::{
    DAY, HOUR, START, TENANT, World, acting, encrypted, golden, org, replay, token, user,
};

use crate::key::{OrganizationKey, ProviderKey, UserKey};
use crate::{
    AccessKey, AccessKeyId, Authority, CAPABILITY, Create, NewSecret, Owner, Revoke, Rotate,
};

const OWNER: RoleId = RoleId::System(SystemRole::Owner);
const ADMIN: RoleId = RoleId::System(SystemRole::Admin);
const VIEWER: RoleId = RoleId::System(SystemRole::Viewer);
const CUSTOM: CustomRoleId = CustomRoleId::from_bytes([7; 16]);

/// Reports each LDAP connection as enabled, so that only a [`ProviderEnd`] rejects its keys.
static WITH_DIRECTORY: Capability = Capability {
    callbacks: Callbacks { is_ldap_enabled: Some(|_, _| Ok(true)), ..crate::ends::CALLBACKS },
    ..CAPABILITY
};

/// User 1 owns the organization, and user 2 is its administrator. A key lasts one day.
fn new_world() -> World {
    let mut world = World::with_extension(&WITH_DIRECTORY, &[]);
    let tenant = Tenant {
        id: "default".parse().expect("an id"),
        number: TENANT,
        name: "Default".into(),
        slug: "default".into(),
        created: START,
        settings: r#"{"accessKeys":{"enabled":true,"maxTtl":86400}}"#.into(),
        revision: 0,
        key: encrypted(b"key"),
        signing_key: 1,
    };
    world.change(|context| Ok(context.put((), &tenant)?));
    world.found_organization(&[ADMIN]);
    world
}

fn id(number: u8) -> AccessKeyId {
    AccessKeyId::new(1, number.into())
}

fn secret(number: u8) -> NewSecret {
    NewSecret { hash: token(number), prefix: "jak_".into(), max_login_age: HOUR }
}

fn create(number: u8, authority: Authority) -> Create {
    Create { id: id(number), name: "CI".into(), authority, expires: None, secret: secret(number) }
}

fn personal(permission: &'static str) -> Authority {
    let permissions = Permissions::from_iter([Permission::new(permission)]);
    Authority::User { user: user(2), organization: Some(org(1)), permissions }
}

fn with_role(role: RoleId) -> Authority {
    Authority::Role { organization: org(1), role }
}

fn verify(world: &World, number: u8) -> Option<Vec<Permission>> {
    let key = AccessKey::live(&world.view(), token(number), world.now).expect("no fault")?;
    Some(key.verify(&world.view(), None, world.now).expect("no fault")?.permissions)
}

fn set_role(world: &mut World, role: RoleId) {
    let set = SetRole { user: user(2), role: Some(role), permissions: None };
    world.act(acting(1), set).expect("a role");
}

#[test]
fn a_personal_key_follows_the_permissions_of_its_member() {
    let mut world = new_world();
    world.propose_as(acting(2), create(1, personal("content:*"))).expect("a key");
    let both = ["content:read", "content:write"].map(Permission::new);
    for (role, expected) in [(VIEWER, &both[..1]), (ADMIN, &both[..])] {
        set_role(&mut world, role);
        assert_eq!(verify(&world, 1).as_deref(), Some(expected));
    }
}

#[test]
fn a_personal_key_is_invalid_when_its_login_becomes_restricted() {
    let mut world = new_world();
    let mut key = world.act(acting(2), create(1, personal("content:read"))).expect("a key");
    key.author.as_mut().expect("an author").connection = Some((org(1), ConnectionId::new(1, 1)));
    world.change(|context| Ok(key.save(context)?));
    assert_eq!(verify(&world, 1), None);
}

#[test]
fn each_cause_removes_the_keys_that_depend_on_it() {
    type Cause = fn(&mut World);
    // Keys of user 2: 1 has no organization, 2 is personal, 3 has a role. A server has issued 4.
    let causes: [(Cause, &[u8]); 8] = [
        (|world| set_role(world, VIEWER), &[1, 2, 4]),
        (|world| assert!(world.act(acting(1), RemoveMember { user: user(2) }).is_ok()), &[1, 4]),
        (|world| assert!(world.act(acting(1), DeleteRole { id: CUSTOM }).is_ok()), &[1, 2, 3]),
        (|world| assert!(world.act(acting(1), Delete).is_ok()), &[1]),
        (|world| world.log_in_by_mail(2), &[4]),
        (|world| world.pass(DAY), &[]),
        (
            |world| {
                let mut user = world.user(2);
                world.change(|context| suspend(context, &mut user, SuspendedBy::Server));
            },
            &[4],
        ),
        (
            |world| {
                let member = world.get::<Member>((org(1), user(2))).expect("a member");
                world.change(|context| member.set_suspended(context, true));
            },
            &[1, 4],
        ),
    ];
    for (index, (cause, remaining)) in causes.into_iter().enumerate() {
        let mut world = new_world();
        let name = "Robot".into();
        let description = String::new();
        let none = Permissions::default();
        let role =
            Role { id: CUSTOM, name, description, permissions: none.clone(), created: START };
        world.act(acting(1), CreateRole { role }).expect("a role");
        let plain = Authority::User { user: user(2), organization: None, permissions: none };
        for (number, authority) in (1..).zip([plain, personal("content:read"), with_role(VIEWER)]) {
            world.act(acting(2), create(number, authority)).expect("a key");
        }
        let of_server = create(4, with_role(RoleId::Custom(CUSTOM)));
        world.act(Principal::Operator, of_server).expect("a key");
        cause(&mut world);
        let valid: Vec<u8> = (1..=4).filter(|number| verify(&world, *number).is_some()).collect();
        assert_eq!(valid, remaining, "cause {index}");
        world.sweep();
        let entries = world.count::<UserKey>() + world.count::<OrganizationKey>();
        assert_eq!([world.count::<AccessKey>(), entries], [valid.len(); 2], "cause {index}");
    }
}

/// Creates a personal key after a login at the provider `acme`.
fn create_by_provider(world: &mut World, number: u8) -> AccessKey {
    let mut session = world.list::<Session>(user(2)).remove(0);
    session.provider = Some(("acme".into(), world.now));
    world.change(|context| Ok(context.put((user(2), session.id), &session)?));
    world.act(acting(2), create(number, personal("content:read"))).expect("a key")
}

#[test]
fn thousands_of_keys_end_at_once_with_their_provider_and_do_not_return() {
    let mut world = new_world();
    world.act(acting(2), create(1, personal("content:read"))).expect("a key");
    let key = create_by_provider(&mut world, 2);
    world.act(acting(2), create(3, with_role(VIEWER))).expect("a key");
    world.change(|context| {
        Ok((0..2000).try_for_each(|number| {
            let id = AccessKeyId::new(0, number);
            let hash = SecretHash::of(&format!("{number}."));
            let permissions = Permissions::default();
            let authority = Authority::User { user: user(1), organization: None, permissions };
            AccessKey { id, hash, authority, ..key.clone() }.save(context)
        })?)
    });
    world.pass(HOUR / 60);
    for is_enabled in [false, true] {
        world.change(|context| Ok(ProviderEnd::switch(context, "acme", is_enabled)?));
        assert!(world.get::<AccessKey>(token(2)).is_some(), "a later step removes it");
        assert_eq!(verify(&world, 2), None);
        let rotate = Rotate { owner: Owner::User(user(2)), id: id(2), secret: secret(9) };
        assert_eq!(world.act(Principal::Operator, rotate), Err(Rejection::NotFound));
    }
    // `World::change` stores no events, so only those of the later steps count.
    let remaining = world.count::<ProviderKey>();
    create_by_provider(&mut world, 4);
    world.pass(HOUR);
    world.complete_steps();
    assert_eq!([1, 2, 3, 4].map(|key| verify(&world, key).is_some()), [true, false, true, true]);
    assert_eq!([world.count::<ProviderEnd>(), world.count::<ProviderKey>()], [0, 1]);
    assert_eq!(world.count_events("access_key.revoked"), remaining);
}

#[test]
fn earlier_keys_and_those_of_a_server_end_with_the_directory() {
    let mut world = new_world();
    let connection = LdapConnectionId::new(1, 1);
    world.act(acting(2), create(1, personal("content:read"))).expect("a key");
    create_by_provider(&mut world, 2);
    let mut account = world.user(2);
    account.profile.email_verified = true;
    world.change(|context| {
        account.transfer_to_entry(context, LdapIdentity { connection, entry: vec![1] })?;
        Ok(context.put(user(2), &account)?)
    });
    world.act(Principal::Operator, create(3, personal("content:read"))).expect("a key");
    assert_eq!([1, 2, 3].map(|key| verify(&world, key).is_some()), [true, false, true]);
    world.change(|context| Ok(ProviderEnd::switch(context, &connection.to_string(), false)?));
    assert_eq!([world.count::<AccessKey>(), world.count::<ProviderKey>()], [0, 0]);
}

#[test]
fn a_rotation_ends_the_former_secret_and_changes_the_author() {
    let mut world = new_world();
    let owner = Owner::Organization(org(1));
    world.act(acting(2), create(1, with_role(ADMIN))).expect("a key");
    world.act(acting(1), Rotate { owner, id: id(1), secret: secret(2) }).expect("a key");
    assert_eq!(world.notices().len(), 2);
    set_role(&mut world, VIEWER);
    assert!(verify(&world, 1).is_none() && verify(&world, 2).is_some());
    world.act(acting(1), Revoke { owner, id: id(1) }).expect("a revocation");
    assert_eq!(verify(&world, 2), None);
}

#[test]
fn a_secret_needs_a_recent_login_and_all_permissions_of_its_key() {
    let mut world = new_world();
    let owner = Owner::Organization(org(1));
    world.act(acting(1), create(1, with_role(OWNER))).expect("a key");
    let rotate = || Rotate { owner, id: id(1), secret: secret(2) };
    assert_eq!(world.act(acting(2), rotate()), Err(Rejection::OwnerRequired));
    assert_eq!(world.act(acting(2), create(2, with_role(OWNER))), Err(Rejection::OwnerRequired));
    let missing = Err(Rejection::MissingPermission(Permission::new("organizations:delete")));
    assert_eq!(world.act(acting(2), create(2, personal("organizations:delete"))), missing);
    assert_eq!(world.act(acting(1), create(2, personal("content:read"))), Err(Rejection::NotFound));
    world.pass(HOUR);
    let old = Err(Rejection::ReauthenticationRequired);
    assert_eq!(world.act(acting(1), rotate()), old);
    assert_eq!(world.act(acting(1), create(2, with_role(VIEWER))), old);
}

#[test]
fn each_personal_secret_has_its_notice_or_is_refused() {
    let mut world = new_world();
    let owner = Owner::User(user(2));
    let rotate = |number| Rotate { owner, id: id(1), secret: secret(number) };
    world.propose_as(acting(2), create(1, personal("content:read"))).expect("a key");
    for number in 2..=20 {
        world.propose_as(acting(2), rotate(number)).expect("a key");
    }
    let created = world.propose_as(acting(2), create(21, personal("content:read")));
    for refused in [created, world.propose_as(acting(2), rotate(21))] {
        assert!(matches!(refused, Err(Rejection::LimitReached { .. })), "{refused:?}");
    }
    assert!(verify(&world, 20).is_some() && verify(&world, 21).is_none());
    world.act(Principal::Operator, rotate(22)).expect("a server has no limit");
    world.pass(HOUR / 20);
    world.propose_as(acting(2), rotate(23)).expect("a key");
    let mut notices = world.notices();
    notices.retain(|notice| notice.kind == NoticeKind::AccessKeyIssued);
    assert_eq!(notices.len(), 22);
}

#[test]
fn a_user_has_at_most_50_keys_and_an_organization_200() {
    let mut world = new_world();
    for (numbers, authority) in [(0..50, personal("content:read")), (50..250, with_role(VIEWER))] {
        for number in numbers {
            // A user can create only 20 personal keys at once.
            let principal = if number < 30 { Principal::Operator } else { acting(2) };
            world.act(principal, create(number, authority.clone())).expect("a key");
        }
        assert_eq!(world.act(acting(2), create(250, authority)), Err(Rejection::TooMany));
    }
    world.act(acting(1), RemoveMember { user: user(2) }).expect("a removal");
    assert_eq!(world.count_events("access_key.revoked"), 250);
}

#[test]
fn everything_that_was_ever_written_is_read_and_written_alike() {
    golden::check(golden::formats([&CAPABILITY]));
}

#[test]
fn the_recorded_log_replays_to_its_digests() {
    World::with_extension(&WITH_DIRECTORY, &[]);
    replay::check();
}
