//! The worlds of the search. One world with all actions would be too large for a test run.
//!
//! Each test states its number of states, so that a world cannot shrink unnoticed. A changed rule changes the number.

use Action::*;
use Address::{OfPerson, OfStranger};
use Claim::{Omitted, Sent};
use Evidence::{Browser, Password, Session};
use Party::{Admin, Backend, LimitedKey, Owner, Person, Stranger, TenantDirectory};

use super::{Action, Address, Claim, Coverage, Evidence, Kind, Party, Step, SystemRole, search};

/// An organization with an owner, an `admin`, a connection and a SCIM token. It has no domain.
const ORGANIZATION: &[Step] = &[(Owner, Found), (Backend, AddAdmin), (Owner, IssueScimToken)];

/// A verified account, whose person has a password and a session.
const ACCOUNT: &[Step] = &[(Person, Register(OfPerson)), (Person, VerifyAddress(Session))];

const DOMAINS: &[Action] = &[
    VerifyDomain(OfPerson),
    VerifyDomain(OfStranger),
    RemoveDomain(OfPerson),
    RemoveDomain(OfStranger),
];

#[test]
fn no_sequence_of_mailed_links_gives_a_stranger_the_account() {
    let stranger = [
        Register(OfPerson),
        Register(OfStranger),
        LogInWithPassword,
        SetPassword,
        VerifyAddress(Browser),
        RequestMagicLink,
        OpenMagicLink,
        ForwardMagicLink,
        RequestPasswordLink,
        OpenPasswordLink,
        RequestAddress,
        ConfirmAddress(Session),
        ConfirmAddress(Password),
        UndoAddress,
    ];
    let person = [
        LogInByMail(Browser),
        LogInByMail(Session),
        VerifyAddress(Browser),
        ResetPassword(Browser),
        RequestAddress,
        ConfirmAddress(Browser),
        ConfirmAddress(Session),
        ConfirmAddress(Password),
        UndoAddress,
    ];
    let coverage =
        search(&[], &[(Stranger, &stranger), (Person, &person), (Backend, &[ResetAccount])]);
    let refused = vec![ConfirmAddress(Browser)];
    assert_eq!(coverage, Coverage { states: 353, refused });
}

#[test]
fn no_sequence_of_resets_lets_the_mailbox_pass_a_second_factor() {
    let stranger = [
        Register(OfPerson),
        LogInWithPassword,
        LogInWithPasskey,
        AddApp,
        AddPasskey,
        Disown,
        RequestAddress,
        ConfirmAddress(Session),
    ];
    let person = [LogInByMail(Browser), AddApp, AddPasskey, Disown];
    let coverage = search(
        &[],
        &[
            (Stranger, &stranger),
            (Person, &person),
            (LimitedKey, &[RemoveFactors]),
            (Backend, &[ResetAccount, ReplaceAddress, RequireMfa(true), RequireMfa(false)]),
        ],
    );
    assert_eq!(coverage, Coverage { states: 610, refused: vec![] });
}

#[test]
fn no_sequence_of_a_directory_reaches_beyond_its_domains() {
    let directory = [
        ScimCreate(OfPerson),
        ScimEcho,
        ScimRename,
        ScimPassword,
        ScimActive(false),
        ScimActive(true),
        ScimDelete,
    ];
    let coverage = search(
        &[ORGANIZATION],
        &[
            (Stranger, &[Register(OfPerson), LogInWithPassword, AddPasskey, LogInWithPasskey]),
            (Person, &[LogInByMail(Browser), VerifyAddress(Password)]),
            (Owner, DOMAINS),
            (Owner, &directory),
            (LimitedKey, &[AddMember]),
        ],
    );
    // The directory has verified the account before the person receives its password.
    assert_eq!(coverage, Coverage { states: 1396, refused: vec![VerifyAddress(Password)] });
}

#[test]
fn no_sequence_of_a_connection_reaches_beyond_its_domains() {
    let coverage = search(
        &[ORGANIZATION],
        &[
            (Stranger, &[Register(OfPerson)]),
            (Person, &[LogInByMail(Browser), LinkConnection, AddApp]),
            (Owner, DOMAINS),
            (Owner, &[LogInByConnection(OfPerson), LogInByConnection(OfStranger)]),
            (LimitedKey, &[AddMember]),
            (Backend, &[ResetAccount]),
        ],
    );
    assert_eq!(coverage, Coverage { states: 748, refused: vec![] });
}

#[test]
fn no_sequence_of_a_delegate_gives_it_the_authority_of_an_owner() {
    // The `admin` succeeds only while it is an owner.
    let attempts = [
        VerifyDomain(OfStranger),
        IssueScimToken,
        CreateSetupLink,
        ChangeIssuer,
        InviteOwner,
        PromoteAdmin,
        DemoteAdmin,
        TransferToAdmin,
        GrantAllToAdmin,
        ScimPassword,
    ];
    let coverage = search(
        &[ORGANIZATION],
        &[
            (Owner, &[PromoteAdmin, DemoteAdmin, GrantAllToAdmin]),
            (Admin, &attempts),
            (LimitedKey, &attempts),
            (LimitedKey, &[AddMember, ReplaceAddress]),
            (Stranger, &[Register(OfStranger), AcceptInvitation]),
        ],
    );
    assert_eq!(coverage, Coverage { states: 544, refused: vec![ReplaceAddress, TransferToAdmin] });
}

#[test]
fn no_sequence_of_a_thief_outlasts_a_reset() {
    let thief = [
        Steal(Kind::Session),
        Steal(Kind::Password),
        LogInWithPassword,
        LogInWithPasskey,
        SetPassword,
        AddPasskey,
        RequestAddress,
        ConfirmAddress(Session),
        UndoAddress,
    ];
    let person = [LogInByMail(Browser), ResetPassword(Browser), AddApp, Disown, UndoAddress];
    let coverage =
        search(&[ACCOUNT], &[(Stranger, &thief), (Person, &person), (Backend, &[ResetAccount])]);
    assert_eq!(coverage, Coverage { states: 725, refused: vec![Disown] });
}

#[test]
fn no_proof_of_an_honest_registrant_removes_a_login_method() {
    let person = [
        Register(OfPerson),
        // A mistyped address.
        Register(OfStranger),
        AddPasskey,
        VerifyAddress(Browser),
        VerifyAddress(Session),
        VerifyAddress(Password),
        LogInByMail(Browser),
        ResetPassword(Browser),
        RequestAddress,
        ConfirmAddress(Session),
        ConfirmAddress(Password),
    ];
    let coverage =
        search(&[], &[(Person, &person), (Stranger, &[VerifyAddress(Browser), UndoAddress])]);
    assert_eq!(coverage, Coverage { states: 29, refused: vec![UndoAddress] });
}

#[test]
fn no_change_of_the_address_lets_a_login_pass_the_passkey_of_a_group() {
    let setup = [(Backend, CreateMfaGroup), (Person, Register(OfPerson)), (Person, AddPasskey)];
    let person = [
        LogInWithPasskey,
        VerifyAddress(Session),
        RequestAddress,
        ConfirmAddress(Session),
        UndoAddress,
    ];
    let thief = [LogInWithPassword, LogInByMail(Browser), ConfirmAddress(Password)];
    let backend = [SetGroupMember(true), SetGroupMember(false), ReplaceAddress, Unverify];
    let coverage = search(
        &[&setup, &[(Stranger, Steal(Kind::Password))]],
        &[(Person, &person), (Stranger, &thief), (Backend, &backend)],
    );
    assert_eq!(coverage, Coverage { states: 480, refused: vec![] });
}

#[test]
fn no_sequence_of_the_tenants_directory_verifies_the_account_of_a_stranger() {
    let stranger = [Register(OfPerson), LogInWithPassword, AddPasskey, LogInWithPasskey, AddApp];
    let directory = [ScimCreate(OfPerson), ScimEcho, ScimRename, ScimPassword, ScimGroup];
    let coverage = search(
        &[],
        &[(Stranger, &stranger), (Person, &[LogInWithPassword]), (TenantDirectory, &directory)],
    );
    assert_eq!(coverage, Coverage { states: 113, refused: vec![] });
}

#[test]
fn no_login_method_of_a_deleted_employee_passes_to_the_successor() {
    let setup = [(Person, FoundSecondOrganization), (Owner, VerifyDomain(OfPerson))];
    let employee = [LogInWithPassword, AddPasskey, LogInWithPasskey, AddApp];
    let owner = [
        ScimCreate(OfPerson),
        ScimDelete,
        LogInByConnection(OfPerson),
        AddPasskey,
        RemoveDomain(OfPerson),
    ];
    let coverage =
        search(&[ORGANIZATION, ACCOUNT, &setup], &[(Person, &employee), (Owner, &owner)]);
    assert_eq!(coverage, Coverage { states: 118, refused: vec![] });
}

#[test]
fn only_the_cause_of_a_reset_outlasts_the_account_of_a_founder() {
    let setup = [(Stranger, Register(OfPerson)), (Stranger, Found)];
    let coverage = search(
        &[&setup],
        &[
            (Stranger, &[IssueScimToken, CreateSetupLink, ScimEcho, ScimPassword]),
            (Person, &[LogInByMail(Browser)]),
            (Owner, &[LogInByConnection(OfPerson)]),
            (TenantDirectory, &[ScimPassword]),
            (Backend, &[VerifyDomain(OfPerson), AddAdmin, ResetAccount]),
        ],
    );
    assert_eq!(coverage, Coverage { states: 172, refused: vec![] });
}

#[test]
fn no_sequence_of_mapped_roles_makes_an_owner() {
    let refused = vec![MapGroup(SystemRole::Owner), SetDefaultRole(SystemRole::Owner)];
    let roles =
        [MapGroup(SystemRole::Admin), SetRole(SystemRole::Owner), SetRole(SystemRole::Member)];
    let coverage = search(
        &[ORGANIZATION, &[(Owner, VerifyDomain(OfPerson))]],
        &[
            (Owner, &refused),
            (Owner, &roles),
            (Owner, &[LogInByConnection(OfPerson), ScimCreate(OfPerson), ScimGroup]),
            (Admin, &roles),
            (Admin, &[RemoveMember]),
        ],
    );
    assert_eq!(coverage, Coverage { states: 48, refused });
}

#[test]
fn no_session_of_a_removed_employee_passes_required_single_sign_on() {
    let backend = [RequireSso(true), RequireSso(false), RemoveMember, AddMember];
    let coverage = search(
        &[ORGANIZATION, ACCOUNT, &[(Owner, VerifyDomain(OfPerson))]],
        &[
            (Person, &[LogInWithPassword, Leave]),
            (Owner, &[LogInByConnection(OfPerson), Leave]),
            (Backend, &backend),
        ],
    );
    assert_eq!(coverage, Coverage { states: 36, refused: vec![] });
}

#[test]
fn no_removed_factor_and_no_earlier_request_passes_the_first_factor_of_the_owner() {
    let thief = [
        LogInWithPassword,
        LogInWithPasskey,
        AddPasskey,
        RemovePasskey,
        RequestAddress,
        ConfirmAddress(Password),
    ];
    let person = [AddPasskey, RemovePasskey, AddApp, ResetPassword(Browser)];
    let coverage = search(
        &[ACCOUNT, &[(Stranger, Steal(Kind::Password))]],
        &[(Stranger, &thief), (Person, &person)],
    );
    assert_eq!(coverage, Coverage { states: 55, refused: vec![] });
}

/// The person's only factor is a passkey. The stranger has stolen the password, and has signed in before any rule.
const PASSKEY: &[Step] =
    &[(Person, AddPasskey), (Stranger, Steal(Kind::Password)), (Stranger, LogInWithPassword)];

#[test]
fn no_sequence_of_a_password_thief_replaces_the_passkey() {
    let both = [LogInWithPassword, StepUp, MeetRequestedMfa, AddApp, DeleteAccount];
    let parties: &[(Party, &[Action])] = &[
        (Person, &both),
        (Person, &[LogInWithPasskey]),
        (Stranger, &both),
        (Stranger, &[AddPasskey, RequestAddress, Leave]),
        (LimitedKey, &[AddMember]),
    ];
    // Without the rule of the organization, only the request of an application demands a factor.
    let rules: [&[Step]; 2] = [&[(Backend, RequireMfaOfMembers)], &[]];
    for rule in rules {
        let setup = [ORGANIZATION, rule, ACCOUNT, &[(Backend, AddMember)], PASSKEY];
        let refused = vec![RequestAddress, AddPasskey];
        assert_eq!(search(&setup, parties), Coverage { states: 13, refused });
    }
}

const LINKED_PROVIDER: &[Step] = &[(Person, LogInByProvider(Person, Sent))];

const MAPPED_MFA_GROUP: &[Step] =
    &[(Backend, CreateMfaGroup), (Backend, MapMfaGroup), (Person, LogInByProvider(Person, Sent))];

const TRUSTED_PROVIDER: &[Step] = &[(Backend, RequireMfa(true)), (Backend, TrustProvider)];

const AT_PROVIDER: &[(Party, &[Action])] = &[
    (
        Stranger,
        &[
            LogInByProvider(Person, Sent),
            LogInByProvider(Person, Omitted),
            LogInByProvider(Stranger, Omitted),
            AbandonLogin(Person, Omitted),
            AbandonLogin(Stranger, Sent),
            LogInWithPassword,
            LinkProvider,
            UnlinkProvider,
            AddApp,
            DeleteAccount,
        ],
    ),
    (
        Person,
        &[LogInByProvider(Person, Sent), LogInByProvider(Person, Omitted), StepUp, UnlinkProvider],
    ),
    (Backend, &[TrustProvider]),
];

#[test]
fn no_sequence_at_a_provider_passes_the_passkey() {
    let coverage = [MAPPED_MFA_GROUP, LINKED_PROVIDER, TRUSTED_PROVIDER]
        .map(|rules| search(&[ACCOUNT, PASSKEY, rules], AT_PROVIDER));
    let refused = vec![
        LogInWithPassword,
        LogInByProvider(Stranger, Omitted),
        AddApp,
        LinkProvider,
        DeleteAccount,
        TrustProvider,
    ];
    let expected = [
        Coverage { states: 42, refused: vec![AddApp, LinkProvider, DeleteAccount] },
        Coverage { states: 22, refused: vec![AddApp, LinkProvider, DeleteAccount] },
        Coverage { states: 11, refused },
    ];
    assert_eq!(coverage, expected);
}
