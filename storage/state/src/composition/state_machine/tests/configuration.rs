//! The command that applies a configuration document.

use super::*;
use crate::frame::administrator::{AdministratorId, Role};
use crate::frame::permission::Permission;
use crate::identity::configuration::{
    ApplyDocument, DocumentCount, DocumentStep, Mark, Requirement,
};
use crate::identity::tenants::{Configure, Tenant};

fn configure(revision: u64, settings: &str) -> Configure {
    Configure {
        revision,
        name: "Acme".into(),
        settings: settings.into(),
        storage_quota: None,
        paths: vec!["settings.registration".into()],
        changes_values: false,
        providers: Vec::new(),
    }
}

#[test]
fn a_document_applies_completely_and_only_to_the_planned_records() {
    let mut world = World::new();
    world.must(request(Principal::System, &super::remaining_commands::create_tenant()));
    let requirement = Requirement {
        permissions: [Permission::new("tenant:write")].into(),
        impact: None,
        needs_recent_login: true,
    };
    let (id, key) = ("registration".into(), "registration".into());
    let mark = Mark {
        id,
        key,
        source: "git".into(),
        is_disabled: false,
        given_secrets: Default::default(),
        directory_groups: Default::default(),
        authority: requirement.clone(),
    };
    let command = EncodedCommand::new(&configure(1, r#"{"registration":"invite"}"#));
    let step = DocumentStep {
        commands: vec![command.expect("a command")],
        marks: vec![("settings.registration".into(), Some(mark))],
        ..DocumentStep::new(requirement)
    };
    let document = |count, steps| ApplyDocument {
        source: "git".into(),
        revision: Some(2),
        count: DocumentCount(count),
        steps,
    };
    let administrator = |role| Principal::Administrator {
        id: AdministratorId::new(1, 1),
        session: session(1),
        role,
        has_recent_login: false,
    };
    let missing = Rejection::MissingPermission(Permission::new("tenant:write"));
    for (principal, count, steps, rejection) in [
        (Principal::Operator, 0, 2, Rejection::Stale),
        (Principal::Operator, 1, 1, Rejection::Stale),
        (administrator(Role::Admin), 0, 1, Rejection::OldConsoleLogin),
        (administrator(Role::Viewer), 0, 1, missing),
    ] {
        assert_eq!(
            world.propose_as(principal, document(count, vec![step.clone(); steps])),
            Err(rejection)
        );
        assert!(!world.has_event("tenant.updated") && world.count::<Mark>() == 0);
    }
    world.must(request(Principal::Operator, &document(0, vec![step.clone()])));
    assert!(world.has_event("tenant.updated") && world.has_event("configuration.applied"));

    let drift = world.propose_as(Principal::Operator, configure(2, "{}"));
    assert_eq!(drift, Err(Rejection::ManagedBySource("git".into())));
    let expected = Some((record::key::<Tenant>(TENANT, ()), None));
    let overtaken = document(1, vec![DocumentStep { expected, commands: Vec::new(), ..step }]);
    assert_eq!(world.propose_as(Principal::Operator, overtaken), Err(Rejection::Stale));
}
