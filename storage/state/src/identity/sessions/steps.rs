//! A login between its first factor and its session, and the steps that are open.
//!
//! Invariant: the temporary token stores what the user has proven, and not the open steps. They are computed
//! from the current records each time, or a login that began before MFA became required could finish without
//! it.

use janua_base::codec::Since;
use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{FactorDemand, FactorId, Method, NewSession, PendingAccount, Session};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::one_time_token::{Grant, OneTimeToken, TokenPayload};
use crate::frame::subject_index::Subject;
use crate::frame::view::View;
use crate::identity::groups::{Group, GroupId, GroupSource, HeldGroups, Scope};
use crate::identity::linked_accounts::PendingTokens;
use crate::identity::login_policy::{LoginPolicy, MfaPolicy};
use crate::identity::organizations::access;
use crate::identity::users::{Passkey, RequiredAction, User};

/// Time for the second factor, in milliseconds.
const SECOND_FACTOR_TTL_MS: u64 = 5 * 60 * 1000;

/// Time for a login with other steps. The user may have to install an app, or read the terms.
const ACTIONS_TTL_MS: u64 = 15 * 60 * 1000;

/// A step of a login. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Step {
    /// The user presents a second factor. It comes before every other step.
    SecondFactor,
    /// The user sets up a second factor.
    EnrollMfa,
    AcceptTerms,
    /// The user replaces the temporary password with which the login began.
    SetPassword,
}

/// The request with which a login begins. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum LoginKind {
    Ordinary,
    Registration,
    /// A registration by invitation. `login.methods` does not apply.
    Invitation,
}

/// The proofs of a login. While a step is open, they are the payload of its temporary token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Login {
    pub user: UserId,
    pub kind: LoginKind,
    pub first_factor: Method,
    pub second_factor: Option<Method>,
    /// Name of the provider, or id of the connection.
    pub provider: Option<String>,
    /// Time of the login at the provider, if it has reported one, or at the directory.
    pub auth_time: Option<Timestamp>,
    /// Tokens of the provider, which are stored when the session starts.
    pub provider_tokens: Option<Box<PendingTokens>>,
    /// Generation of the user's password. The token ends with another password.
    pub password: Option<u32>,
    /// Fingerprint of the device, on which the session continues.
    pub fingerprint: [u8; 16],
    /// User agent of the device.
    pub user_agent: Option<String>,
    /// Hash of the device token that the client has sent.
    pub device_token: Option<SecretHash>,
    /// True if that token was valid at any step. An enrolment ends it.
    pub is_known_device: bool,
    /// False if a browser that is signed in logs in again. It does so to prove more than before.
    pub allows_remembered_device: bool,
    /// True if the new device token may replace the second factor.
    pub remembers_device: bool,
    /// Seed of the authenticator app that this login sets up.
    pub seed: Option<Encrypted>,
    /// Number of wrong codes.
    pub guesses: u32,
    /// Hash of the temporary token, once it is issued.
    pub token: Option<SecretHash>,
    /// The account at the provider, which is linked and mapped when the session starts.
    pub account: Option<Box<PendingAccount>>,
    /// Each step computes it again, before a session can start.
    pub demand: FactorDemand,
    /// The factor that the login has presented or set up.
    #[serde(with = "Since::<4>")]
    pub factor: Option<FactorId>,
}

impl TokenPayload for Login {
    const NAME: &'static str = "sessions.login";

    fn subject(&self) -> Option<Subject<'_>> {
        Some(Subject::User(self.user))
    }

    fn grant(&self) -> Grant {
        Grant::Login
    }
}

/// The state of a login under the current rules.
#[derive(Debug)]
pub struct Progress {
    /// The methods that its session would have.
    pub methods: Vec<Method>,
    /// The open steps, in their order.
    pub steps: Vec<Step>,
}

impl Login {
    /// Begins a login whose first factor is valid.
    pub fn new(user: &User, first_factor: Method, new: &NewSession) -> Self {
        Self {
            user: user.profile.id,
            kind: LoginKind::Ordinary,
            first_factor,
            second_factor: None,
            provider: None,
            auth_time: None,
            provider_tokens: None,
            password: user.password_generation(),
            fingerprint: new.fingerprint,
            user_agent: new.origin.user_agent.clone(),
            device_token: new.device_token.presented,
            is_known_device: false,
            allows_remembered_device: true,
            remembers_device: false,
            seed: None,
            guesses: 0,
            token: None,
            account: None,
            demand: FactorDemand::None,
            factor: None,
        }
    }

    /// Continues the login of a temporary token with one of its steps. The token is used up, unless the login is saved.
    pub(crate) fn resume(
        context: &mut ApplyContext<'_, '_>,
        token: SecretHash,
        step: Step,
    ) -> Result<(Self, User), ApplyError> {
        let (found, login) = OneTimeToken::find::<Self>(context, token)?;
        let user = context.get::<User>(login.user)?;
        let user = user.filter(|user| user.password_generation() == login.password);
        let user = user.ok_or(Rejection::InvalidToken)?;
        let view = context.view();
        let policy = context.view().login_policy()?;
        login.progress(&view, &policy, &user, context.now)?.require(step)?;
        context.attempt_login(login.first_factor, Some(login.user));
        found.consume(context, token)?;
        Ok((Self { token: Some(token), ..login }, user))
    }

    /// Stores a resumed login for its next request. Returns the expiry of its token, which never moves.
    pub(crate) fn save(&self, context: &mut ApplyContext<'_, '_>) -> Result<Timestamp, ApplyError> {
        let hash = self.token.ok_or(Rejection::InvalidToken)?;
        let mut token = context.get::<OneTimeToken>(hash)?.ok_or(Rejection::InvalidToken)?;
        token.set_payload(self)?;
        token.used = None;
        context.put::<OneTimeToken>(hash, &token)?;
        Ok(token.expires)
    }

    /// Stores a login with open steps. `new_token` is used if it has no token yet.
    pub(super) fn pause(
        &self,
        context: &mut ApplyContext<'_, '_>,
        new_token: SecretHash,
        steps: &[Step],
    ) -> Result<Timestamp, ApplyError> {
        if self.token.is_some() {
            return self.save(context);
        }
        let ttl = if steps == [Step::SecondFactor] { SECOND_FACTOR_TTL_MS } else { ACTIONS_TTL_MS };
        OneTimeToken::issue(context, new_token, self, ttl)
    }

    /// The connection of an organization, if the login is a single sign-on.
    pub(crate) fn connection(&self) -> Option<ConnectionId> {
        self.provider.as_ref()?.parse().ok()
    }

    /// The organization to which the session of this login is restricted, if there is one.
    pub(crate) fn restriction(
        &self,
        view: &View<'_>,
    ) -> Result<Option<OrganizationId>, ApplyError> {
        Ok(access::restriction(view, self.user, view.connection_key(self.connection())?)?)
    }

    /// Computes the open steps.
    ///
    /// Invariant: a user who has any factor must present it, and is never offered an enrolment. Otherwise the
    /// thief of a password could pass by setting up a factor of their own.
    pub fn progress(
        &self,
        view: &View<'_>,
        policy: &LoginPolicy,
        user: &User,
        now: Timestamp,
    ) -> Result<Progress, ApplyError> {
        let mut methods = vec![self.first_factor];
        let mut steps = Vec::new();
        methods.extend(self.second_factor);
        if self.has_trusted_provider(view, policy)? {
            methods.push(Method::ProviderMfa);
        }
        let lacks_factor = if user.profile.mfa_enabled || self.demand == FactorDemand::OwnFactor {
            !methods.iter().any(|method| method.is_second_factor())
        } else {
            let must_enroll = user.required_actions.contains(&RequiredAction::EnrollMfa)
                && !user.has_factor(view)?;
            let is_demanded = must_enroll || self.demand == FactorDemand::Rule;
            !meets_mfa_rule(&methods) && (is_demanded || policy.requires_mfa(view, user)?)
        };
        if lacks_factor {
            let device = view.device_of_token(self.user, self.device_token)?;
            if self.allows_remembered_device
                && device.is_some_and(|device| device.remembered_until(policy, now).is_some())
            {
                methods.push(Method::RememberedDevice);
            } else if user.has_factor(view)? {
                steps.push(Step::SecondFactor);
            } else if self.restriction(view)?.is_some() {
                // The operator of a guest's provider is a stranger, and must not add a factor to the account.
                return Err(Rejection::MfaRequired.into());
            } else {
                steps.push(Step::EnrollMfa);
            }
        }
        if self.first_factor == Method::Password
            && user.required_actions.contains(&RequiredAction::SetPassword)
        {
            steps.push(Step::SetPassword);
        }
        if policy
            .terms
            .current()
            .is_some_and(|version| user.accepted_terms.as_deref() != Some(version))
        {
            steps.push(Step::AcceptTerms);
        }
        Ok(Progress { methods, steps })
    }

    pub(super) fn has_trusted_provider(
        &self,
        view: &View<'_>,
        policy: &LoginPolicy,
    ) -> Result<bool, ApplyError> {
        let Some(id) = self.connection() else {
            return Ok(self
                .provider
                .as_ref()
                .is_some_and(|name| policy.mfa_providers.contains(name)));
        };
        let connection = view.connection(id)?.filter(|connection| connection.is_enabled);
        Ok(connection.ok_or(Rejection::InvalidToken)?.trusts_mfa)
    }
}

impl Progress {
    /// Rejects a step that the login may not take now.
    pub fn require(&self, step: Step) -> Result<(), Rejection> {
        let has_factor = self.methods.iter().any(|method| method.is_second_factor());
        match step {
            Step::SecondFactor if has_factor => Err(Rejection::TokenUsed),
            Step::SecondFactor => Ok(()),
            _ if self.steps.contains(&Step::SecondFactor) => Err(Rejection::MfaRequired),
            Step::EnrollMfa | Step::SetPassword if !self.steps.contains(&step) => {
                Err(Rejection::InvalidToken)
            }
            Step::EnrollMfa | Step::SetPassword | Step::AcceptTerms => Ok(()),
        }
    }
}

fn meets_mfa_rule(methods: &[Method]) -> bool {
    methods.iter().any(|method| {
        method.is_second_factor()
            || matches!(
                method,
                Method::ProviderMfa | Method::RememberedDevice | Method::Impersonation
            )
    })
}

impl LoginPolicy {
    /// The groups in `login.mfaGroupIds`.
    pub fn mfa_groups(&self) -> Vec<GroupId> {
        self.login.mfa_group_ids.iter().filter_map(|id| id.parse().ok()).collect()
    }

    /// True if `login.mfa` or `login.mfaGroupIds` applies to the user, or a reset demands a factor at the next login.
    ///
    /// Invariant: if a group that requires MFA vanishes from its LDAP directory, all users of that directory
    /// need a second factor. Its members are unknown then, and would otherwise sign in with a password alone.
    pub fn requires_mfa(&self, view: &View<'_>, user: &User) -> Result<bool, StorageError> {
        if user.needs_kept_factor && user.has_factor(view)? {
            return Ok(true);
        }
        let groups = self.mfa_groups();
        if self.login.mfa == MfaPolicy::Required || groups.is_empty() {
            return Ok(self.login.mfa == MfaPolicy::Required);
        }
        let held = HeldGroups::read(view, user.profile.id)?;
        if let Some(entry) = &user.ldap {
            let mut suspects = groups.clone();
            if user.has_left_mfa_group || !held.graph.missing.is_empty() {
                let givers = held.graph.with_givers(&groups).into_iter();
                suspects.extend(
                    givers.filter(|id| user.has_left_mfa_group || held.graph.missing.contains(id)),
                );
            }
            for id in suspects {
                let source = view.get::<Group>((Scope::Tenant, id))?.map(|group| group.source);
                if source == Some(GroupSource::MissingInLdap(entry.connection))
                    || (user.has_left_mfa_group
                        && source == Some(GroupSource::Ldap(entry.connection)))
                {
                    return Ok(true);
                }
            }
        }
        held.has_any(view, &groups)
    }
}

impl Session {
    /// Rejects a session whose login does not meet the tenant's rule for second factors.
    pub fn require_mfa_rule(&self, view: &View<'_>) -> Result<(), ApplyError> {
        if !meets_mfa_rule(&self.methods)
            && let Some(policy) = view.get::<LoginPolicy>(())?
            && (policy.login.mfa == MfaPolicy::Required || !policy.login.mfa_group_ids.is_empty())
            && let Some(user) = view.get::<User>(self.user)?
            && policy.requires_mfa(view, &user)?
        {
            return Err(Rejection::MfaRequired.into());
        }
        Ok(())
    }
}

impl User {
    /// Rejects the removal of the last factor while the tenant requires one.
    pub(crate) fn require_other_factor(&self, view: &View<'_>) -> Result<(), ApplyError> {
        let passkeys = view.first::<Passkey>(self.profile.id, 2)?.len();
        let factors = usize::from(self.profile.mfa_enabled) + passkeys;
        let is_last = factors == 1 && view.login_policy()?.requires_mfa(view, self)?;
        if is_last { Err(Rejection::LastLoginMethod.into()) } else { Ok(()) }
    }
}
