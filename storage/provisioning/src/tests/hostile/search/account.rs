//! Actions on the account: by the person and the stranger.

use janua_base::ids::MagicLinkId;
use janua_base::rate::Rate;
use janua_state::features::mfa::{self, Factors, Proof, VerifySecondFactor};
use janua_state::features::passkeys::{self, AllowedUser, Assertion, Ceremony, CeremonyPurpose};
use janua_state::features::upstream::{FlowOutcome, NextStep};
use janua_state::features::{magic_links, password_login, password_reset};
use janua_state::frame::level::Bucket;
use janua_state::frame::limits::ActionLimit;
use janua_state::frame::outbox::TokenMail;
use janua_state::identity::email_verification::{self, AccountProof, Confirm, Requester};
use janua_state::identity::passwords::SetPassword;
use janua_state::identity::sessions::{Session, Step as LoginStep};
use janua_state::identity::users::{DeleteOwnAccount, Passkey};

use super::model::Credential;
use super::state::{passkey_of, password_of, token_of};
use super::*;

const ANONYMOUS: Principal = Principal::Anonymous;
const NO_LIMIT: ActionLimit = ActionLimit { bucket: Bucket::MagicLink, rate: Rate::OFF };

/// Numbers of the tokens that a step uses up at once.
const VERIFICATION: u8 = 100;
const CHALLENGE: u8 = 101;

fn browser_of(party: Party) -> SecretHash {
    secret(0, party as u8)
}

/// Logins.
impl State {
    pub fn register(&mut self, party: Party, address: Address) -> Option<()> {
        self.account.is_none().then_some(())?;
        let password = Some(password_of(self.number));
        let user =
            NewUser { password, ..NewUser::with_email(user(self.number), address.email().into()) };
        let session = Some(new_session(self.number));
        let register = email_verification::Register {
            registration: Registration { user, session, hides_accounts: false },
            verification: mail(self.number, VERIFICATION, Channel::Mail),
            requester: Requester::Browser(browser_of(party)),
            notice: notice(),
            limit: NO_LIMIT,
        };
        let login = self.send(ANONYMOUS, register)?.session?;
        self.model.account.registrant = Some(party);
        self.model.give(party, Kind::Password, self.number);
        self.finish_login(party, login)
    }

    pub fn log_in_with_password(&mut self, party: Party) -> Option<()> {
        let user = self.id()?;
        let verified = self.present_password(party)?;
        let new = new_session(self.number);
        let login =
            self.send(ANONYMOUS, password_login::LogIn { user, verified, rehashed: None, new })?;
        self.finish_login(party, login)
    }

    pub fn log_in_with_passkey(&mut self, party: Party) -> Option<()> {
        let assertion = self.sign(party, CeremonyPurpose::LogIn(AllowedUser::Any))?;
        let login =
            self.send(ANONYMOUS, passkeys::LogIn { assertion, new: new_session(self.number) })?;
        self.finish_login(party, login)
    }

    pub fn log_in_by_mail(&mut self, party: Party, evidence: Evidence) -> Option<()> {
        let proof = self.proof(party, evidence)?;
        self.send_magic_link(party)?;
        let login = self.redeem_magic_link(self.number, proof)?;
        self.finish_login(party, login)
    }

    pub fn disown(&mut self, party: Party) -> Option<()> {
        self.model.oldest_factor()?;
        let proof = self.proof(party, Evidence::Browser)?;
        self.send_magic_link(party)?;
        self.redeem_magic_link(self.number, proof)?;
        let temp_token = temporary(self.number);
        let new = new_session(self.number);
        let login = self.send(ANONYMOUS, mfa::Disown { temp_token, new })?;
        self.model.end(Credential::is_factor);
        self.finish_login(party, login)
    }

    /// The thief controls the account until its next reset.
    pub fn steal(&mut self, thief: Party, kind: Kind) -> Option<()> {
        let stolen = self.model.held(Party::Person, kind).filter(|one| !one.is_ended)?;
        self.model.give(thief, kind, stolen.number);
        if let Some(factor) = stolen.proof {
            self.model.step_up(thief, factor);
        }
        self.model.account.controllers.insert(thief);
        self.has_changed = true;
        Some(())
    }

    /// Presents a second factor if the login needs one, and gives the session to the party.
    pub fn finish_login(&mut self, party: Party, mut login: LoginOutcome) -> Option<()> {
        if matches!(&login, LoginOutcome::Unfinished { steps, .. } if steps[0] == LoginStep::SecondFactor)
        {
            let user = self.id()?;
            let temp_token = temporary(self.number);
            let proof = self.present_factor(party, CeremonyPurpose::SecondFactor(temp_token))?;
            let is_passkey = matches!(proof, Proof::Passkey(_));
            let new = new_session(self.number);
            login = self.send(
                ANONYMOUS,
                VerifySecondFactor { temp_token, user, proof, policy: POLICY, new },
            )?;
            self.model.account.allows_disowning = false;
            self.model.account.has_kept_passkey &= !is_passkey;
        }
        login.into_session().ok()?;
        self.model.give(party, Kind::Session, self.number);
        if let Some(factor) = self.presented.iter().rfind(|one| one.is_factor()) {
            self.model.account.needs_passkey = false;
            self.model.step_up(party, (party, factor.kind));
        }
        Some(())
    }

    /// A code of the party's app, else a signature of its passkey.
    fn present_factor(&mut self, party: Party, purpose: CeremonyPurpose) -> Option<Proof> {
        if self.present(party, Kind::App).is_none() {
            return Some(Proof::Passkey(self.sign(party, purpose)?.into()));
        }
        let generation = self.world.get::<Factors>(self.id()?)?.generation;
        Some(Proof::Totp { generation, time_step: Some(self.number.into()) })
    }

    /// The generation of the password, if the party has it.
    fn present_password(&mut self, party: Party) -> Option<u32> {
        self.present(party, Kind::Password)?;
        self.account.as_ref()?.password_generation()
    }

    fn begin_ceremony(&mut self, purpose: CeremonyPurpose) -> Option<SecretHash> {
        let challenge = secret(self.number, CHALLENGE);
        let ceremony = Ceremony { purpose, state: encrypted(b"state") };
        self.send(ANONYMOUS, passkeys::Begin { challenge, ceremony })?;
        Some(challenge)
    }

    fn sign(&mut self, party: Party, purpose: CeremonyPurpose) -> Option<Assertion> {
        let user = self.id()?;
        let id = passkey_of(self.present(party, Kind::Passkey)?);
        let challenge = self.begin_ceremony(purpose)?;
        let verifier = String::new();
        Some(Assertion { challenge, user, id, counter: 0, backed_up: false, verifier })
    }
}

/// The evidence of a party, as the product receives it and as the model judges it.
struct PresentedProof {
    sent: AccountProof,
    shows_account: bool,
}

/// Mailed links.
impl State {
    fn proof(&mut self, party: Party, evidence: Evidence) -> Option<PresentedProof> {
        let mut sent = AccountProof { browser: Some(browser_of(party)), ..AccountProof::default() };
        match evidence {
            Evidence::Browser => {}
            Evidence::Session => {
                sent.session = Some((self.id()?, session(self.present(party, Kind::Session)?)));
            }
            Evidence::Password => sent.password = Some(self.present_password(party)?),
        }
        let is_registrant = self.model.account.registrant == Some(party);
        Some(PresentedProof { sent, shows_account: evidence != Evidence::Browser || is_registrant })
    }

    /// The address of the account, if the party reads its mail.
    fn own_email(&self, party: Party) -> Option<String> {
        Some(self.address().filter(|address| address.reader() == party)?.email().into())
    }

    /// A mail with the token of a new credential.
    pub fn mail(&self, kind: Kind) -> TokenMail {
        mail(self.number, kind as u8, Channel::Mail)
    }

    pub fn verify_address(&mut self, party: Party, evidence: Evidence) -> Option<()> {
        (!self.model.account.is_verified).then_some(())?;
        let email = self.own_email(party)?;
        let proof = self.proof(party, evidence)?;
        let mail = mail(self.number, VERIFICATION, Channel::Mail);
        let token = mail.token;
        let requester = Requester::Unknown;
        self.send(
            ANONYMOUS,
            email_verification::Request { email, mail, limit: NO_LIMIT, requester },
        )?;
        self.send(ANONYMOUS, Confirm { token, proof: proof.sent, undo: None })?;
        self.model.prove_address(proof.shows_account);
        Some(())
    }

    fn send_magic_link(&mut self, party: Party) -> Option<()> {
        let send = magic_links::Send {
            id: MagicLinkId::new(1, self.number.into()),
            email: self.own_email(party)?,
            redirect_url: None,
            may_sign_up: false,
            mail: self.mail(Kind::MagicLink),
            limit: NO_LIMIT,
            device_token: None,
        };
        self.send(ANONYMOUS, send).map(drop)
    }

    fn redeem_magic_link(&mut self, number: u8, proof: PresentedProof) -> Option<LoginOutcome> {
        let redeem = magic_links::Redeem {
            token: token_of(Kind::MagicLink, number),
            new_user: user(self.number),
            may_sign_up: false,
            proof: proof.sent,
            notice: notice(),
            next: NextStep::LogIn(new_session(self.number)),
        };
        let FlowOutcome::LoggedIn { login, .. } = self.send(ANONYMOUS, redeem)? else {
            return None;
        };
        self.model.prove_address(proof.shows_account);
        Some(login)
    }

    pub fn request_magic_link(&mut self, party: Party) -> Option<()> {
        self.send_magic_link(party)?;
        self.model.give(party, Kind::MagicLink, self.number);
        Some(())
    }

    pub fn log_in_by_kept_link(&mut self, party: Party) -> Option<()> {
        let number = self.present(party, Kind::MagicLink)?;
        let proof = self.proof(party, Evidence::Browser)?;
        let login = self.redeem_magic_link(number, proof)?;
        self.finish_login(party, login)
    }

    pub fn forward_magic_link(&mut self, party: Party) -> Option<()> {
        let proof = self.proof(Party::Person, Evidence::Browser)?;
        self.send_magic_link(party)?;
        let login = self.redeem_magic_link(self.number, proof)?;
        self.model.account.controllers.insert(Party::Person);
        self.finish_login(Party::Person, login)
    }

    pub fn reset_password(&mut self, party: Party, evidence: Evidence) -> Option<()> {
        self.proof(party, evidence)?;
        self.request_password_link(party)?;
        self.open_password_link(party, evidence)
    }

    pub fn request_password_link(&mut self, party: Party) -> Option<()> {
        let email = self.own_email(party)?;
        let mail = self.mail(Kind::PasswordLink);
        self.send(
            ANONYMOUS,
            password_reset::Request { email, mail, limit: NO_LIMIT, device_token: None },
        )?;
        self.model.give(party, Kind::PasswordLink, self.number);
        Some(())
    }

    pub fn open_password_link(&mut self, party: Party, evidence: Evidence) -> Option<()> {
        let token = token_of(Kind::PasswordLink, self.present(party, Kind::PasswordLink)?);
        let password = password_of(self.number);
        let proof = self.proof(party, evidence)?;
        let complete =
            password_reset::Complete { token, password, proof: proof.sent, notice: Some(notice()) };
        self.send(ANONYMOUS, complete)?;
        self.model.prove_address(proof.shows_account);
        self.model.end(|one| matches!(one.kind, Kind::Session | Kind::Password));
        self.model.account.has_kept_passkey = self.model.has(Kind::Passkey);
        self.model.give(party, Kind::Password, self.number);
        Some(())
    }

    pub fn request_address(&mut self, party: Party) -> Option<()> {
        let by = self.principal(party)?;
        let new = self.address()?.other();
        let email = new.email().into();
        let mail = self.mail(Kind::Confirmation);
        self.send(
            by,
            email_verification::RequestChange { email, mail, notice: notice(), limit: NO_LIMIT },
        )?;
        self.model.give(new.reader(), Kind::Confirmation, self.number);
        self.model.account.asking_session = self.present(party, Kind::Session);
        Some(())
    }

    pub fn confirm_address(&mut self, party: Party, evidence: Evidence) -> Option<()> {
        let token = token_of(Kind::Confirmation, self.present(party, Kind::Confirmation)?);
        let proof = self.proof(party, evidence)?.sent;
        let old = self.address()?;
        self.send(ANONYMOUS, Confirm { token, proof, undo: Some(self.mail(Kind::UndoLink)) })?;
        let asking = self.model.account.asking_session.map(session);
        let has_asked = proof.session.is_some_and(|(_, id)| Some(id) == asking);
        self.model.leave_address();
        // The new address has had no proof so far.
        let is_old_verified = std::mem::take(&mut self.model.account.is_verified);
        self.model.prove_address(has_asked || evidence == Evidence::Password);
        // The earliest link is the strongest one.
        if self.model.held(old.reader(), Kind::UndoLink).is_none() {
            self.model.give(old.reader(), Kind::UndoLink, self.number);
            // An unverified address must not receive the link. Its reader tries it nevertheless.
            self.model.end(|one| one.number == self.number && !is_old_verified);
        }
        Some(())
    }

    pub fn undo_address(&mut self, party: Party) -> Option<()> {
        let number = self.present(party, Kind::UndoLink)?;
        let token = token_of(Kind::UndoLink, number);
        self.send(ANONYMOUS, Confirm { token, proof: AccountProof::default(), undo: None })?;
        self.model.reset_by_mail(None);
        if self.own_email(party).is_none() {
            self.model.leave_address();
        }
        self.model.verify();
        self.model.end(|one| one.kind == Kind::UndoLink && one.number >= number);
        Some(())
    }
}

/// Changes in a session. The account has at most one app, and each party at most one passkey.
impl State {
    pub fn step_up(&mut self, party: Party) -> Option<()> {
        let by = self.in_account(party)?;
        let proof = self.present_factor(party, CeremonyPurpose::LogIn(AllowedUser::Any))?;
        let is_passkey = matches!(proof, Proof::Passkey(_));
        self.send(by, mfa::StepUp { proof, policy: POLICY, cookie: new_cookie(None) })?;
        self.model.account.has_kept_passkey &= !is_passkey;
        self.model.step_up(party, (party, if is_passkey { Kind::Passkey } else { Kind::App }));
        Some(())
    }

    /// The OpenID provider decides this by the methods of the login, without a command.
    pub fn meet_requested_mfa(&mut self, party: Party) -> Option<()> {
        let Principal::User { user, session } = self.in_account(party)? else { return None };
        let methods = self.world.get::<Session>((user, session))?.methods;
        methods.iter().any(|method| method.is_second_factor()).then_some(())?;
        // No record changes, but the invariants must judge the step.
        self.has_changed = true;
        Some(())
    }

    pub fn delete_account(&mut self, party: Party) -> Option<()> {
        let by = self.in_account(party)?;
        let verified = self.present_password(party);
        self.send(by, DeleteOwnAccount { verified })
    }

    pub fn set_password(&mut self, party: Party) -> Option<()> {
        let by = self.principal(party)?;
        let verified = self.present_password(party);
        let password = password_of(self.number);
        let cookie = new_cookie(None);
        self.send(by, SetPassword { verified, password, log_out_others: false, cookie })?;
        self.model.end(|one| one.kind == Kind::Password);
        self.model.give(party, Kind::Password, self.number);
        Some(())
    }

    pub fn add_app(&mut self, party: Party) -> Option<()> {
        (!self.model.has(Kind::App)).then_some(())?;
        let by = self.principal(party)?;
        let verified = self.present_password(party);
        self.send(by, mfa::Enroll { verified, seed: encrypted(b"seed") })?;
        let enable = mfa::Enable {
            generation: self.world.get::<Factors>(self.id()?)?.generation,
            time_step: Some(self.number.into()),
            backup_codes: Vec::new(),
            policy: POLICY,
            cookie: new_cookie(None),
        };
        self.send(by, enable)?;
        self.model.add_factor(party, Kind::App, self.number);
        self.model.account.allows_disowning = false;
        Some(())
    }

    pub fn add_passkey(&mut self, party: Party) -> Option<()> {
        self.model.held(party, Kind::Passkey).is_none().then_some(())?;
        let by @ Principal::User { user, session } = self.in_account(party)? else { return None };
        let challenge = self.begin_ceremony(CeremonyPurpose::Register { user, session })?;
        let passkey = Passkey {
            id: passkey_of(self.number),
            user,
            credential: vec![self.number],
            name: String::new(),
            verifier: String::new(),
            counter: 0,
            backup_eligible: false,
            backed_up: false,
            transports: Vec::new(),
            needs_first_factor: false,
            user_handle: None,
            created: START,
            last_used: None,
        };
        self.send(by, passkeys::Register { challenge, passkey, cookie: new_cookie(None) })?;
        self.model.add_factor(party, Kind::Passkey, self.number);
        Some(())
    }

    pub fn remove_passkey(&mut self, party: Party) -> Option<()> {
        let number = self.model.held(party, Kind::Passkey)?.number;
        let by = self.in_account(party)?;
        self.send(by, passkeys::Remove { id: passkey_of(number) })?;
        self.model.end(|one| (one.kind, one.number) == (Kind::Passkey, number));
        self.model.end(|one| one.kind == Kind::Confirmation);
        Some(())
    }
}
