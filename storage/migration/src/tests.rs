//! The conversion of the golden samples of Janua 0.3.0, which include all those of 0.2.0. `golden/v2.txt.gz` has their
//! lines of records, jobs and tokens.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Read;

use flate2::read::GzDecoder;
use janua_base::golden::from_hex;
use janua_base::ids::TenantNumber;
use janua_base::{codec, version};
use janua_state::frame::capability;
use janua_state::frame::command::{Outcome, Rejection};
use janua_state::frame::record::{self, Record};
use janua_state::identity::roles::{PermissionDefinition, SystemRole};
use janua_state::identity::sessions::Session;
use janua_state::identity::users::{SuspendedBy, User};
use janua_state::testing::golden::formats;

use crate::kinds::{self, Treatment, treatment};

const TENANT: TenantNumber = TenantNumber::DEFAULT;

/// The samples by their names, such as `record:20`.
fn golden() -> BTreeMap<String, Vec<Vec<u8>>> {
    capability::register(&[
        &janua_provisioning_state::CAPABILITY,
        &janua_console_state::CAPABILITY,
        &janua_webhooks_state::CAPABILITY,
        &janua_ldap_state::CAPABILITY,
        &janua_openid_state::CAPABILITY,
        &janua_access_keys_state::CAPABILITY,
        &janua_hooks_state::CAPABILITY,
    ]);
    let mut text = String::new();
    GzDecoder::new(File::open("golden/v2.txt.gz").unwrap()).read_to_string(&mut text).unwrap();
    let mut samples = BTreeMap::<_, Vec<_>>::new();
    for (name, hex) in text.lines().filter_map(|line| line.split_once(' ')) {
        samples.entry(name.to_owned()).or_default().push(from_hex(hex));
    }
    samples
}

fn old_records() -> BTreeMap<u16, Vec<Vec<u8>>> {
    let kind = |name: &str| name.strip_prefix("record:")?.parse().ok();
    golden().into_iter().filter_map(|(name, samples)| Some((kind(&name)?, samples))).collect()
}

fn convert(kind: u16, rest: &[u8], value: &[u8]) -> Option<kinds::Entry> {
    let key = [record::kind_range(TENANT, kind), rest.to_vec()].concat();
    kinds::convert(&key, value).unwrap()
}

fn converted<R: Record>() -> Vec<R> {
    let convert = |value: &Vec<u8>| convert(R::KIND, &[], value).unwrap().1;
    old_records()[&R::KIND].iter().map(|value| record::decode(&convert(value)).unwrap()).collect()
}

#[test]
fn exactly_the_kinds_of_both_versions_are_listed() {
    let listed = BTreeSet::from_iter((0..=u16::MAX).filter(|kind| treatment(*kind).is_some()));
    assert_eq!(listed, old_records().into_keys().collect());
    let unknown = kinds::convert(&record::kind_range(TENANT, 340), &[1]).unwrap_err();
    assert!(unknown.to_string().contains("kind 340"), "{unknown}");
}

#[test]
fn each_golden_record_becomes_one_of_the_oldest_data_version() {
    for (kind, samples) in old_records() {
        let is_dropped = matches!(treatment(kind), Some(Treatment::Dropped));
        for value in samples {
            // The conversion decodes each result with its present type.
            let (entry, needed) = version::required_by(|| convert(kind, &[], &value));
            assert_eq!((entry.is_none(), needed), (is_dropped, version::OLDEST), "kind {kind}");
        }
    }
}

/// A decoder could accept old bytes in another meaning. The samples come from the types, so equal ones show an equal type.
#[test]
fn each_copied_format_is_unchanged() {
    let old = golden();
    let present = BTreeMap::from_iter(formats(capability::registry().capabilities()));
    let is_copied = |name: &str| match name.split_once(':').unwrap() {
        // Events have only gained a variant, at the end of an enum.
        ("record", "80") => false,
        ("record", kind) => matches!(treatment(kind.parse().unwrap()), Some(Treatment::Copied)),
        ("job", kind) => !["7", "31"].contains(&kind),
        (_, token) => !["oauth.flow", "oauth.login_code", "oauth.pending_link", "sessions.login"]
            .contains(&token),
    };
    for (name, samples) in old.iter().filter(|(name, _)| is_copied(name)) {
        let now = (present[name].samples)();
        assert!(samples.iter().all(|sample| now.contains(sample)), "{name} has changed");
    }
}

#[test]
fn a_record_that_is_cut_short_is_an_error() {
    for kind in [User::KIND, PermissionDefinition::KIND, 16] {
        let value = old_records()[&kind][0].clone();
        let key = record::kind_range(TENANT, kind);
        assert!(kinds::convert(&key, &value[..value.len() - 1]).is_err(), "kind {kind}");
    }
}

#[test]
fn no_session_keeps_its_last_rotation() {
    assert!(converted::<Session>().iter().all(|session| session.rotation.is_none()));
}

#[test]
fn the_suspension_of_an_import_becomes_that_of_the_backend() {
    let users = converted::<User>();
    assert!(users.iter().all(|user| user.is_imported && !user.suspended_by.is_empty()));
    let by_backend = users.iter().filter(|user| user.suspended_by.contains(&SuspendedBy::Server));
    assert!(by_backend.count() >= 2);
}

#[test]
fn a_permission_without_roles_stays_with_the_administrators() {
    let mut definition = converted::<PermissionDefinition>().remove(0);
    definition.roles.clear();
    let (_, value) =
        convert(PermissionDefinition::KIND, &[], &definition.encode().unwrap()).unwrap();
    assert_eq!(record::decode::<PermissionDefinition>(&value).unwrap().roles, [SystemRole::Admin]);
}

#[test]
fn a_recorded_rejection_keeps_its_meaning_and_a_reply_becomes_a_conflict() {
    let mut results = Vec::new();
    for value in &old_records()[&64] {
        let (_, value) = convert(64, &[], value).unwrap();
        let (_, outcome) = codec::decode_front::<([u8; 32], Outcome)>(&value).unwrap();
        assert!(outcome.secrets.is_none());
        results.push(outcome.result.unwrap_err());
    }
    // The first variant, one that has moved, and the last one.
    for rejection in [Rejection::NotFound, Rejection::LastOwner, Rejection::ReauthorizationRequired]
    {
        assert!(results.contains(&rejection), "{rejection:?}");
    }
    // This one has the former position of the conflict.
    assert!(!results.contains(&Rejection::SessionStillValid));
}

#[test]
fn the_lists_of_clients_get_their_present_numbers() {
    let value = old_records()[&247][0].clone();
    let list = |number: u8| Some(record::rest_of(&convert(247, &[number, 9], &value)?.0).to_vec());
    assert_eq!(
        [0, 1, 2, 3].map(list),
        [Some(vec![0, 9]), Some(vec![1, 9]), None, Some(vec![2, 9])]
    );
}
