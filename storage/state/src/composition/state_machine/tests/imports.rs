//! Imports of permissions, organizations, roles and memberships.

use janua_base::ids::OrganizationId;

use super::*;
use crate::features::accounts::Delete;
use crate::features::accounts::import::{
    Import, ImportLoss, ImportOptions, ImportResult, ImportedLine, ImportedMembership,
    ImportedOrganization, ImportedPermission, ImportedRole, ImportedUser, Protections,
};
use crate::frame::permission::{Permission, Permissions};
use crate::identity::organizations::{self, Member, Organization, SettingsChanges};
use crate::identity::roles::{CustomRoleId, UpdatePermission};
use crate::identity::single_sign_on::AddDomain;

const PAY: Permission = Permission::new("billing:write");

fn acme() -> OrganizationId {
    OrganizationId::new(1, 77)
}

/// A product whose parts all have a name. Only the complete one has a domain and a member.
fn product(name: &str, is_complete: bool) -> Import {
    let name = Some(name.to_owned());
    let key = "billing_manager".parse().expect("a key");
    let permission = UpdatePermission {
        permission: PAY,
        name: name.clone(),
        description: None,
        category: None,
        roles: None,
    };
    let settings = SettingsChanges {
        sso_required: Some(true),
        forbids_sso_fallback: Some(is_complete),
        ..Default::default()
    };
    let new = Organization {
        id: acme(),
        name: name.clone().unwrap_or_default(),
        slug: "imported".into(),
        domain: None,
        logo: None,
        plan: "free".into(),
        subscription_status: "active".into(),
        external_id: Some("1".into()),
        metadata: "{}".into(),
        features: Default::default(),
        storage_quota: None,
        max_members: None,
        settings: settings.clone().merge_into(Default::default()),
        created: Timestamp::from_unix_ms(1),
    };
    let domain =
        AddDomain { domain: "acme.example".into(), txt_value: "txt".into(), is_verified: true };
    let organization = ImportedOrganization {
        former_id: "1".into(),
        new,
        keeps_id: true,
        changes: organizations::Changes { name: name.clone(), settings, ..Default::default() },
        domains: Some(Vec::from_iter(is_complete.then_some(domain))),
        role_mapping: None,
        joining: [("acme.example".into(), is_complete)].into(),
    };
    let permissions = Some(Permissions::from_iter([PAY]));
    let role = ImportedRole {
        key,
        organization: None,
        new_id: CustomRoleId::new(1, 1),
        name: None,
        description: name,
        permissions,
    };
    let custom = ImportedRole { organization: Some("1".into()), ..role.clone() };
    let membership = ImportedMembership {
        organization: "1".into(),
        roles: Some(vec![key]),
        permissions: None,
        joined: None,
    };
    let member = ImportedUser {
        kept_id: Some(user(1)),
        former_id: Some("ada".into()),
        protections: Protections { is_sso_only: true, ..Protections::default() },
        memberships: Some(Vec::from_iter(is_complete.then_some(membership))),
        ..ImportedUser::with_email(user(2), "ada@acme.example".into())
    };
    Import {
        options: ImportOptions { overwrites: true, ..ImportOptions::default() },
        lines: vec![
            ImportedLine::Permission(ImportedPermission(permission)),
            ImportedLine::Organization(organization.into()),
            ImportedLine::Role(role),
            ImportedLine::Role(custom),
            ImportedLine::User(member.into()),
        ],
    }
}

#[test]
fn each_type_is_created_repeated_and_updated() {
    let mut world = World::new();
    for (name, is_complete, result) in [
        ("First", true, ImportResult::Created),
        ("First", true, ImportResult::Unchanged),
        ("Second", false, ImportResult::Updated),
    ] {
        let events = world.events().len();
        let outcomes =
            world.propose_as(Principal::Operator, product(name, is_complete)).expect("an import");
        assert!(outcomes.iter().all(|it| it.result == result), "{outcomes:?}");
        assert_eq!(world.events().len() == events, result == ImportResult::Unchanged);
        assert_eq!(world.get::<Member>((acme(), user(1))).is_some(), is_complete);
        assert_eq!(outcomes[4].is_suspended, !is_complete);
    }
}

#[test]
fn without_overwriting_each_type_only_reports_its_difference() {
    let mut world = World::new();
    world.propose_as(Principal::Operator, product("First", true)).expect("an import");
    let events = world.events().len();
    let second = Import { options: ImportOptions::default(), ..product("Second", false) };
    for outcome in world.propose_as(Principal::Operator, second).expect("an import") {
        assert!(matches!(outcome.losses[..], [ImportLoss::Differs(_)]), "{outcome:?}");
        assert_eq!(outcome.result, ImportResult::Unchanged);
    }
    assert_eq!(world.events().len(), events);
    assert!(world.get::<Member>((acme(), user(1))).is_some());
}

/// The line of a user with the email address of a number.
fn line(number: u8, address: u8) -> ImportedUser {
    let former_id = Some(number.to_string());
    ImportedUser { former_id, ..ImportedUser::with_email(user(number), email(address)) }
}

fn overwrite(line: ImportedUser, defers_conflicts: bool) -> Import {
    let options = ImportOptions { overwrites: true, defers_conflicts, ..ImportOptions::default() };
    Import { options, ..Import::of_users([line]) }
}

#[test]
fn a_conflict_suspends_unless_its_line_is_sent_again() {
    let mut world = World::new();
    world.propose(Import::of_users([line(1, 1), line(2, 2)])).expect("two accounts");
    for defers in [true, false] {
        let outcomes = world.propose(overwrite(line(1, 2), defers)).expect("an import");
        assert_eq!(outcomes[0].result, ImportResult::EmailTaken);
        assert_eq!(world.user(1).suspended_by.is_empty(), defers);
    }
}

#[test]
fn a_new_address_resets_an_account_that_has_never_signed_in() {
    let mut world = World::new();
    let with_app = ImportedUser { totp_seed: Some(encrypted(b"seed")), ..line(1, 1) };
    world.propose(Import::of_users([with_app])).expect("an account");
    let outcome = world.propose(overwrite(line(1, 2), false)).expect("an import").remove(0);
    let reset = ImportLoss::Reset(["user.mfa_disabled".into()].into());
    assert_eq!(outcome.losses, [reset, ImportLoss::ImportedFactor]);
    assert!(outcome.is_suspended && !outcome.has_app);
    world.propose(Delete { user: user(1) }).expect("a deletion");
}
