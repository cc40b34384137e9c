//! The model: who holds each credential, and who controls each mailbox and domain. It states the rules of the threat model
//! again, without any code of the product.

use std::collections::BTreeSet;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Party {
    /// An honest person, who opens every link.
    Person,
    /// Registers the address of the person, or steals their credentials.
    Stranger,
    /// The owner of the organization, with its connection and its directory.
    Owner,
    /// A member with the role `admin`.
    Admin,
    /// A secret key with every scope that is not privileged.
    LimitedKey,
    TenantDirectory,
    Backend,
}

/// One of the two addresses. Each has its own domain.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Address {
    OfPerson,
    OfStranger,
}

impl Address {
    pub const ALL: [Self; 2] = [Self::OfPerson, Self::OfStranger];

    pub fn email(self) -> &'static str {
        match self {
            Self::OfPerson => "person@first.example",
            Self::OfStranger => "stranger@second.example",
        }
    }

    pub fn domain(self) -> &'static str {
        self.email().split_once('@').expect("a domain").1
    }

    /// The party that reads the mailbox.
    pub fn reader(self) -> Party {
        match self {
            Self::OfPerson => Party::Person,
            Self::OfStranger => Party::Stranger,
        }
    }

    pub fn other(self) -> Self {
        match self {
            Self::OfPerson => Self::OfStranger,
            Self::OfStranger => Self::OfPerson,
        }
    }
}

/// The kind of a credential.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Session,
    Password,
    App,
    Passkey,
    MagicLink,
    PasswordLink,
    /// The link that confirms a new address.
    Confirmation,
    UndoLink,
    /// The enabled connection. Its author is the holder.
    Connection,
    ScimToken,
    SetupLink,
    Invitation,
}

/// A secret that a party holds. A party keeps one of each kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Credential {
    pub kind: Kind,
    pub holder: Party,
    /// Number of the step that has issued it. Its id and its secret derive from it.
    pub number: u8,
    /// True if a rule has ended it. Its holder still tries it.
    pub is_ended: bool,
    /// The holder and kind of the last factor that a session has presented or added, while that factor exists. No sequence
    /// of the search lasts 15 minutes.
    pub proof: Option<(Party, Kind)>,
}

impl Credential {
    /// True for an app or a passkey (rule 7).
    pub fn is_factor(&self) -> bool {
        matches!(self.kind, Kind::App | Kind::Passkey)
    }

    /// True if it belongs to the account, or if the account has issued it.
    pub fn is_of_account(&self) -> bool {
        match self.kind {
            Kind::Invitation => false,
            Kind::Connection | Kind::ScimToken | Kind::SetupLink => {
                matches!(self.holder, Party::Person | Party::Stranger)
            }
            _ => true,
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Model {
    /// The credentials, oldest first.
    pub credentials: Vec<Credential>,
    /// The addresses whose domains the organization has verified.
    pub domains: BTreeSet<Address>,
    pub is_admin_owner: bool,
    pub requires_mfa: bool,
    pub requires_sso: bool,
    pub provider: Provider,
    pub account: AccountHistory,
}

/// The provider of the tenant.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Provider {
    /// True if its `groupMapping` gives the group in `login.mfaGroupIds`.
    pub maps_mfa_group: bool,
    /// True if it has `trustMfa`.
    pub is_trusted: bool,
    /// The party whose account there is linked.
    pub linked: Option<Party>,
}

/// The facts about the account that the rules depend on.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct AccountHistory {
    /// The parties that have controlled the account since its last reset, or have received access from one that has.
    pub controllers: BTreeSet<Party>,
    pub registrant: Option<Party>,
    pub is_verified: bool,
    pub was_verified: bool,
    /// True while the second factors may be those of the registrant (rule 7).
    pub allows_disowning: bool,
    /// True if a reset has kept the passkey. It is only a second factor until it has completed a login (rule 7).
    pub has_kept_passkey: bool,
    /// True from such a reset until a login has presented a factor.
    pub needs_passkey: bool,
    pub is_in_mfa_group: bool,
    /// True if the account has founded the organization, or an owner has given it that role (rule 1).
    pub is_owner: bool,
    /// True from a removal until the next membership.
    pub is_removed: bool,
    /// True if the account is linked to the connection.
    pub is_linked: bool,
    /// Number of the session that has asked for a new address.
    pub asking_session: Option<u8>,
}

impl Model {
    pub fn held(&self, holder: Party, kind: Kind) -> Option<Credential> {
        self.credentials.iter().copied().find(|one| (one.holder, one.kind) == (holder, kind))
    }

    /// True if any party holds a credential of this kind.
    pub fn has(&self, kind: Kind) -> bool {
        self.credentials.iter().any(|one| one.kind == kind)
    }

    pub fn give(&mut self, holder: Party, kind: Kind, number: u8) {
        self.credentials.retain(|one| (one.holder, one.kind) != (holder, kind));
        let credential = Credential { kind, holder, number, is_ended: false, proof: None };
        self.credentials.push(credential);
    }

    /// The session of a party has presented a factor. That includes its stolen copies.
    pub fn step_up(&mut self, party: Party, factor: (Party, Kind)) {
        let number = self.held(party, Kind::Session).map(|session| session.number);
        for one in &mut self.credentials {
            if one.kind == Kind::Session && Some(one.number) == number {
                one.proof = Some(factor);
            }
        }
    }

    /// A party adds a factor in its session. The first one ends a pending change of the address (rule 7).
    pub fn add_factor(&mut self, party: Party, kind: Kind, number: u8) {
        if self.oldest_factor().is_none() {
            self.end(|one| one.kind == Kind::Confirmation);
        }
        self.give(party, kind, number);
        self.step_up(party, (party, kind));
    }

    /// Ends the proofs of the factors that no longer exist (rule 7).
    pub fn end_proofs_without_factor(&mut self) {
        let factors = Vec::from_iter(self.credentials.iter().map(|one| (one.holder, one.kind)));
        for one in &mut self.credentials {
            one.proof.take_if(|factor| !factors.contains(factor));
        }
    }

    /// True if the organization has removed the account, and accepts no other login for its address (rule 3).
    pub fn shuts_out(&self, address: Option<Address>) -> bool {
        self.requires_sso && self.account.is_removed && self.manages(address)
    }

    /// The oldest factor of the account.
    pub fn oldest_factor(&self) -> Option<Credential> {
        self.credentials.iter().copied().find(Credential::is_factor)
    }

    pub fn end(&mut self, ends: impl Fn(&Credential) -> bool) {
        self.credentials.iter_mut().for_each(|one| one.is_ended |= ends(one));
    }

    pub fn manages(&self, address: Option<Address>) -> bool {
        address.is_some_and(|address| self.domains.contains(&address))
    }

    /// True if the directory of a party changes the account with this address (rule 2).
    pub fn reaches(&self, party: Party, address: Option<Address>) -> bool {
        party == Party::TenantDirectory || self.manages(address)
    }

    pub fn is_delegate(&self, party: Party) -> bool {
        party == Party::LimitedKey || (party == Party::Admin && !self.is_admin_owner)
    }

    /// The account joins or leaves the group of the `groupMapping`.
    pub fn map_group(&mut self, is_member: bool) {
        if self.provider.maps_mfa_group {
            self.account.is_in_mfa_group = is_member;
        }
    }

    /// True if a party may act as the account (invariant 1).
    pub fn allows_access(&self, party: Party) -> bool {
        let account = &self.account;
        account.controllers.contains(&party)
            || (account.registrant == Some(party) && !account.was_verified)
    }

    /// Records the present controllers: the reader of the address, and the organization with its domain (rule 3).
    pub fn add_controllers(&mut self, address: Option<Address>) {
        self.account.controllers.extend(address.map(Address::reader));
        if self.manages(address) {
            self.account.controllers.insert(Party::Owner);
        }
    }

    /// A party has shown the mailbox. Unless it has also shown the account, that is a claim (rule 5).
    pub fn prove_address(&mut self, shows_account: bool) {
        if shows_account { self.verify() } else { self.claim(None) }
    }

    pub fn verify(&mut self) {
        (self.account.is_verified, self.account.was_verified) = (true, true);
    }

    /// The groups of an unverified account were meant for the reader of its address. They do not follow to another one.
    pub fn leave_address(&mut self) {
        self.account.is_in_mfa_group &= self.account.is_verified;
    }

    /// Resets and verifies an unverified account. The connection or token that is the `cause` continues (rule 6).
    pub fn claim(&mut self, cause: Option<Kind>) {
        if !self.account.is_verified {
            self.reset_by_mail(cause);
            self.account.allows_disowning =
                self.account.registrant.is_some() && !self.account.was_verified;
        }
        self.verify();
    }

    /// A reset by mail or by a directory keeps the factors, and the undo links of earlier addresses (rules 6 and 7).
    pub fn reset_by_mail(&mut self, spared: Option<Kind>) {
        self.reset(|one| one.is_factor() || one.kind == Kind::UndoLink || Some(one.kind) == spared);
        let has_passkey =
            self.credentials.iter().any(|one| one.kind == Kind::Passkey && !one.is_ended);
        (self.account.has_kept_passkey, self.account.needs_passkey) = (has_passkey, has_passkey);
    }

    /// Ends all credentials of the account, except those that `keeps` accepts.
    pub fn reset(&mut self, keeps: impl Fn(&Credential) -> bool) {
        self.end(|one| one.is_of_account() && !keeps(one));
        self.account.controllers.clear();
        (self.account.allows_disowning, self.account.is_linked) = (false, false);
    }
}
