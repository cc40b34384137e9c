//! A command before and after its proposal.

use std::marker::PhantomData;

use janua_base::codec;
use janua_base::ids::{SessionId, UserId};
use janua_base::secret::{Secret, SecretHash};
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::command::{Command, EncodedCommand, Reply};
use janua_state::frame::proof_of_work::SolvedChallenge;

use crate::admission::Billing;
use crate::error::RequestError;
use crate::tenant::Permit;

/// A command that is ready to be proposed.
pub struct PreparedCommand<R>(pub(super) Request, PhantomData<fn() -> R>);

/// A prepared command without the type of its reply.
pub(super) struct Request {
    pub(super) command: EncodedCommand,
    pub(super) secrets: Option<Secret>,
    pub(super) permit: Option<Permit>,
    pub(super) sender: Option<UserId>,
    /// The session that pays, although a server sends the command.
    pub(super) visitor: Option<(UserId, SessionId)>,
    pub(super) billing: Billing,
    pub(super) proof_of_work: Option<SolvedChallenge>,
    /// The authorization, if the context does not contain it.
    pub(super) authorization: Option<Box<Authorization>>,
}

impl<R: Reply> PreparedCommand<R> {
    /// Encodes a command.
    pub fn new<C: Command<Reply = R>>(command: &C) -> Result<Self, RequestError> {
        let command = EncodedCommand::new(command)?;
        let request = Request {
            command,
            secrets: None,
            permit: None,
            sender: None,
            visitor: None,
            billing: Billing::Limited,
            proof_of_work: None,
            authorization: None,
        };
        Ok(Self(request, PhantomData))
    }

    /// Adds the secrets of the response, as one text. A retried request receives them again.
    pub fn with_secrets(mut self, secrets: Secret) -> Self {
        self.0.secrets = Some(secrets);
        self
    }

    /// Makes the command an action of the user in whose session the request started.
    pub fn in_session(
        mut self,
        user: UserId,
        session: SessionId,
        cookie: Option<SecretHash>,
    ) -> Self {
        let principal = Principal::User { user, session };
        self.0.authorization = Some(Box::new(Authorization { cookie, ..principal.into() }));
        self
    }

    /// Queues a refresh or a logout for the user whose token the request has proven, and not for its network.
    pub fn sent_by(mut self, user: UserId) -> Self {
        self.0.sender = Some(user);
        self.without_budget()
    }

    /// Gives a command of an application the payer of the session that has caused it.
    pub fn caused_by(mut self, user: UserId, session: SessionId) -> Self {
        self.0.visitor = Some((user, session));
        self
    }

    /// Marks the use of a token or a code whose issue has counted in a budget. Only rate limits apply to it.
    pub fn without_budget(mut self) -> Self {
        self.0.billing = Billing::Free;
        self
    }

    /// Attaches a permit, which is released after the proposal.
    pub fn with_permit(mut self, permit: Option<Permit>) -> Self {
        self.0.permit = permit;
        self
    }
}

/// The reply to a command, and the secrets of the response.
pub struct AcceptedCommand<R> {
    pub reply: R,
    pub(super) secrets: Option<Secret>,
}

impl<R> AcceptedCommand<R> {
    /// Returns the reply with the secrets that the first attempt of the request proposed.
    pub fn with_secrets(self) -> Result<(R, Secret), RequestError> {
        let missing = || RequestError::unavailable("a recorded outcome without its secrets");
        Ok((self.reply, self.secrets.ok_or_else(missing)?))
    }
}

impl AcceptedCommand<Vec<u8>> {
    pub(super) fn decode<R: Reply>(self) -> Result<AcceptedCommand<R>, RequestError> {
        Ok(AcceptedCommand { reply: codec::decode(&self.reply)?, secrets: self.secrets })
    }
}
