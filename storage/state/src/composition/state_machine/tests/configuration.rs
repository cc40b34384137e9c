//! The command that applies a configuration document.

use super::*;
use crate::identity::configuration::{ApplyDocument, DocumentCount, DocumentStep, Mark};
use crate::identity::tenants::{Configure, Tenant};

fn configure(revision: u64, settings: &str) -> Configure {
    Configure {
        revision,
        name: "Acme".into(),
        settings: settings.into(),
        storage_quota: None,
        paths: vec!["settings.registration".into()],
        address: None,
        held_urls: None,
        ends_passkeys: false,
        changes_values: false,
        providers: Vec::new(),
    }
}

#[test]
fn a_document_applies_completely_and_only_to_the_planned_records() {
    let mut world = World::new();
    world.must(request(Principal::System, &super::remaining_commands::create_tenant()));
    let id = "registration".into();
    let key = "registration".into();
    let mark = Mark {
        id,
        key,
        source: "git".into(),
        is_disabled: false,
        directory_groups: Default::default(),
    };
    let command = EncodedCommand::new(&configure(1, r#"{"registration":"invite"}"#));
    let step = DocumentStep {
        commands: vec![command.expect("a command")],
        marks: vec![("settings.registration".into(), Some(mark))],
        expected: None,
    };
    let document = |count, steps| ApplyDocument {
        source: "git".into(),
        revision: Some(2),
        count: DocumentCount(count),
        steps,
    };
    for (count, steps) in [(0, 2), (1, 1)] {
        assert_eq!(
            world.propose_as(Principal::Operator, document(count, vec![step.clone(); steps])),
            Err(Rejection::Stale)
        );
        assert!(!world.has_event("tenant.updated") && world.count::<Mark>() == 0);
    }
    world.must(request(Principal::Operator, &document(0, vec![step.clone()])));
    assert!(world.has_event("tenant.updated") && world.has_event("configuration.applied"));

    let unnumbered = ApplyDocument { revision: None, ..document(1, Vec::new()) };
    let stale = Rejection::StaleRevision { given: 0, applied: 2 };
    assert_eq!(world.propose_as(Principal::Operator, unnumbered), Err(stale));

    let drift = world.propose_as(Principal::Operator, configure(2, "{}"));
    assert_eq!(drift, Err(Rejection::ManagedBySource("git".into())));
    let expected = Some((record::key::<Tenant>(TENANT, ()), None));
    let overtaken = document(1, vec![DocumentStep { expected, commands: Vec::new(), ..step }]);
    assert_eq!(world.propose_as(Principal::Operator, overtaken), Err(Rejection::Stale));
}
