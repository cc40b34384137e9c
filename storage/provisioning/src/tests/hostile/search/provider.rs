//! Actions at a provider of the tenant. The person and the stranger each have an account there, with the person's address.

use janua_base::upstream_account::Account;
use janua_state::features::upstream::{
    CompleteProviderLogin, FlowOutcome, LinkIdentity, NextStep, Unlink,
};
use janua_state::testing::fixtures::accounts::{account, provider_login};

use super::backend::mfa_group;
use super::state::GROUP_NAME;
use super::*;

const PROVIDER: &str = "acme";

fn account_of(holder: Party, claim: Claim) -> Account {
    Account {
        provider: PROVIDER.into(),
        subject: format!("{holder:?}"),
        email: Some(Address::OfPerson.email().into()),
        email_verified: true,
        groups: Vec::from_iter((claim == Claim::Sent).then(|| GROUP_NAME.to_owned())),
        ..account()
    }
}

impl State {
    pub fn map_mfa_group(&mut self) -> Option<()> {
        (!self.model.provider.maps_mfa_group).then_some(())?;
        self.world.store_group_mapping(&[(GROUP_NAME, mfa_group())]);
        self.model.provider.maps_mfa_group = true;
        Some(())
    }

    pub fn trust_provider(&mut self) -> Option<()> {
        (!self.model.provider.is_trusted).then_some(())?;
        self.change_policy(|policy| policy.mfa_providers.push(PROVIDER.into()));
        self.model.provider.is_trusted = true;
        Some(())
    }

    /// The first factor of a login. A provider that confirms the address counts as its mailbox.
    fn return_from_provider(
        &mut self,
        party: Party,
        account: Account,
        next: NextStep,
    ) -> Option<FlowOutcome> {
        let login = CompleteProviderLogin { account, may_register: false, ..provider_login(next) };
        let outcome = self.send(Principal::Anonymous, login)?;
        self.model.account.controllers.insert(party);
        Some(outcome)
    }

    pub fn log_in_by_provider(&mut self, party: Party, holder: Party, claim: Claim) -> Option<()> {
        let account = account_of(holder, claim);
        let next = NextStep::LogIn(new_session(self.number));
        let FlowOutcome::LoggedIn { login, .. } =
            self.return_from_provider(party, account, next)?
        else {
            return None;
        };
        self.finish_login(party, login)?;
        self.model.provider.linked = Some(holder);
        self.model.map_group(claim == Claim::Sent);
        Some(())
    }

    pub fn abandon_login(&mut self, party: Party, holder: Party, claim: Claim) -> Option<()> {
        let next =
            NextStep::IssueCode { code: temporary(self.number), challenge: None, page_state: None };
        self.return_from_provider(party, account_of(holder, claim), next).map(drop)
    }

    pub fn link_provider(&mut self, party: Party) -> Option<()> {
        let by = self.principal(party)?;
        self.send(by, LinkIdentity { account: account_of(party, Claim::Omitted), tokens: None })?;
        self.model.provider.linked = Some(party);
        Some(())
    }

    pub fn unlink_provider(&mut self, party: Party) -> Option<()> {
        let by = self.principal(party)?;
        self.send(by, Unlink { provider: PROVIDER.into() })?;
        self.model.provider.linked = None;
        self.model.map_group(false);
        Some(())
    }
}
