//! Fields that a later data version adds to a command or a reply.

use janua_base::codec;
use janua_base::version::{NEWEST, OLDEST, required_by};

use super::*;
use crate::cluster::moves::CopiedRecord;
use crate::frame::version;
use crate::identity::configuration::DocumentStep;
use crate::identity::users::EmailOwner;

#[test]
fn a_command_needs_the_version_of_its_newest_field_also_inside_a_document_or_a_copy() {
    for (note, since) in [("", OLDEST), ("text", NEWEST + 1)] {
        let command = EncodedCommand::new(&Annotate { note: note.into() }).expect("a command");
        assert_eq!(command.since, since);
        let copied = CopiedRecord { key: Vec::new(), value: command.content.clone() };
        assert_eq!(required_by(|| codec::encode(&copied)).1, since);
        let step = DocumentStep { commands: vec![command], ..DocumentStep::default() };
        assert_eq!(required_by(|| codec::encode(&step)).1, since);
    }
}

#[test]
fn an_entry_that_would_write_a_newer_field_changes_nothing() {
    let world = World::new();
    for (of_entry, expected) in [(NEWEST, Err(Rejection::VersionNotAgreed)), (NEWEST + 1, Ok(()))] {
        let command = EncodedCommand::new(&Annotate::default()).expect("a command");
        let proposal = world.proposal(TENANT, Principal::System.into(), command);
        let mut transaction = Transaction::new(&world.records);
        version::raise(&mut transaction, of_entry).expect("no fault");
        let outcome = apply(&mut transaction, proposal).expect("no fault");
        assert_eq!(outcome.result.map(drop), expected);
        let key = record::key::<EmailOwner>(TENANT, "note@example.com");
        assert_eq!(transaction.finish().writes.contains_key(&key), expected.is_ok());
    }
}
