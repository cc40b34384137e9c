//! The rules for the content of a verified response (Profiles §4.1.4.2 and §4.1.4.3).
//!
//! Invariant: values of the outer `Response` element can reject a login, but nothing else is taken from them.
//! A provider may sign only the assertion, and the sender can then change everything around it.

use std::time::Duration;

use janua_base::timestamp::Timestamp;

use crate::xml::{ASSERTION, Element, limit};
use crate::{Assertion, Failure, Profile, Reason, Validation};

const BEARER: &str = "urn:oasis:names:tc:SAML:2.0:cm:bearer";

/// The permitted difference between the clocks of identity provider and node.
const TOLERANCE: Duration = Duration::from_secs(3 * 60);
/// The maximum age of an assertion. It also limits the time for which its `ID` is stored.
const MAX_AGE: Duration = Duration::from_secs(60 * 60);
const MAX_ID_BYTES: usize = 256;

/// The supported conditions. Each assertion is used once, and Janua issues no assertions of its own.
const CONDITIONS: [&str; 3] = ["AudienceRestriction", "OneTimeUse", "ProxyRestriction"];

impl Validation<'_> {
    /// Checks and reads an assertion that a verified signature covers.
    pub(crate) fn read_verified(
        &self,
        response: Element<'_>,
        assertion: Element<'_>,
    ) -> Result<Assertion, Failure> {
        self.read_assertion(response, assertion).map_err(|failure| Failure {
            is_idp_initiated: answers_no_request(response) && answers_no_request(assertion),
            ..failure
        })
    }

    fn read_assertion(
        &self,
        response: Element<'_>,
        assertion: Element<'_>,
    ) -> Result<Assertion, Failure> {
        let id = assertion.attribute("ID").unwrap_or_default();
        if id.is_empty() {
            return Err(Reason::Structure.failure("an ID of the Assertion", "none"));
        }
        limit(id.len(), MAX_ID_BYTES, "bytes in the ID")?;
        check_structure(response, assertion)?;
        self.check_issuers(response, assertion)?;
        let conditions = self.check_audience(assertion)?;
        if let Some(destination) = response.attribute("Destination") {
            self.check_recipient("Destination", destination)?;
        }

        let subject = assertion.child(ASSERTION, "Subject")?;
        let subject = subject.ok_or_else(|| Reason::Structure.failure("a Subject", "none"))?;
        let bearers: Vec<_> = subject
            .children(ASSERTION, "SubjectConfirmation")
            .filter(|confirmation| confirmation.attribute("Method") == Some(BEARER))
            .flat_map(|bearer| bearer.children(ASSERTION, "SubjectConfirmationData"))
            .collect();
        let is_unsolicited = self.allows_unsolicited
            && answers_no_request(response)
            && answers_no_request(assertion);
        let confirmed_until = self.check_bearers(&bearers, is_unsolicited)?;
        if response.attribute("InResponseTo").is_some() {
            self.check_request(response)?;
        }

        let mut expires_at = confirmed_until.min(self.check_age(assertion)?);
        self.check_start(conditions, "NotBefore")?;
        if let Some(end) = self.check_end(conditions, "NotOnOrAfter")? {
            expires_at = expires_at.min(end);
        }
        let mut authenticated_at = None;
        for statement in assertion.children(ASSERTION, "AuthnStatement") {
            self.check_end(statement, "SessionNotOnOrAfter")?;
            authenticated_at = authenticated_at.max(time(statement, "AuthnInstant")?);
        }

        let profile = Profile::read(
            assertion,
            subject.child(ASSERTION, "NameID")?,
            self.mapping,
            self.domains,
        )?;
        Ok(Assertion { id: id.to_owned(), expires_at, is_unsolicited, authenticated_at, profile })
    }

    fn check_issuers(&self, response: Element<'_>, assertion: Element<'_>) -> Result<(), Failure> {
        let issuers = |parent: Element<'_>| -> Vec<_> {
            parent.children(ASSERTION, "Issuer").map(Element::text).collect()
        };
        let mut received = issuers(assertion);
        if received.is_empty() {
            received.push(String::new());
        }
        for issuer in received.iter().chain(&issuers(response)) {
            equal(Reason::Issuer, "Issuer", &self.idp.entity_id, issuer)?;
        }
        Ok(())
    }

    /// Core §2.5.1. Returns the element `Conditions`.
    fn check_audience<'a>(&self, assertion: Element<'a>) -> Result<Element<'a>, Failure> {
        let expected = format!("the Audience {}", self.sp.entity_ids.join(" or "));
        let conditions = assertion
            .child(ASSERTION, "Conditions")?
            .filter(|all| all.children(ASSERTION, "AudienceRestriction").next().is_some())
            .ok_or_else(|| Reason::Audience.failure(&expected, "no AudienceRestriction"))?;
        for restriction in conditions.children(ASSERTION, "AudienceRestriction") {
            let audiences = restriction.children(ASSERTION, "Audience");
            let audiences: Vec<_> = audiences.map(Element::text).collect();
            if !audiences.iter().any(|audience| self.sp.entity_ids.contains(&audience.as_str())) {
                return Err(Reason::Audience.failure(expected, audiences.join(", ")));
            }
        }
        Ok(conditions)
    }

    /// Requires one valid bearer confirmation. Returns the end of the latest one, valid or not,
    /// because it could confirm the same assertion later.
    fn check_bearers(
        &self,
        bearers: &[Element<'_>],
        is_unsolicited: bool,
    ) -> Result<Timestamp, Failure> {
        let check = |&bearer: &Element<'_>| {
            let recipient = bearer.attribute("Recipient").unwrap_or_default();
            self.check_recipient("Recipient", recipient)?;
            self.check_start(bearer, "NotBefore")?;
            if self.check_end(bearer, "NotOnOrAfter")?.is_none() {
                return Err(Reason::Time.failure("NotOnOrAfter in the bearer confirmation", "none"));
            }
            if is_unsolicited { Ok(()) } else { self.check_request(bearer) }
        };
        if !bearers.iter().any(|bearer| check(bearer).is_ok()) {
            let expected =
                format!("a bearer confirmation with the Recipient {}", self.sp.acs_url());
            let first = bearers.first().and_then(|bearer| check(bearer).err());
            return Err(first.unwrap_or_else(|| Reason::Recipient.failure(expected, "none")));
        }
        let ends = bearers.iter().filter_map(|&one| time(one, "NotOnOrAfter").ok().flatten());
        Ok(ends.max().unwrap_or_default().after(TOLERANCE))
    }

    fn check_recipient(&self, name: &str, received: &str) -> Result<(), Failure> {
        if self.sp.acs_urls.contains(&received) {
            return Ok(());
        }
        Err(Reason::Recipient
            .failure(format!("the {name} {}", self.sp.acs_urls.join(" or ")), received))
    }

    fn check_request(&self, element: Element<'_>) -> Result<(), Failure> {
        let received = element.attribute("InResponseTo").unwrap_or_default();
        match self.request_id {
            Some(id) => equal(Reason::Request, "InResponseTo", id, received),
            None => Err(Reason::Request.failure("the InResponseTo of an open login", received)),
        }
    }

    /// Returns the moment at which the assertion becomes too old.
    fn check_age(&self, assertion: Element<'_>) -> Result<Timestamp, Failure> {
        self.check_start(assertion, "IssueInstant")?;
        let end = time(assertion, "IssueInstant")?.unwrap_or_default().after(MAX_AGE);
        if self.now >= end {
            return Err(self.untimely(assertion, "IssueInstant", "less than one hour before"));
        }
        Ok(end)
    }

    /// Checks an optional time that must not be in the future.
    fn check_start(&self, element: Element<'_>, name: &str) -> Result<(), Failure> {
        if time(element, name)?.is_some_and(|start| start > self.now.after(TOLERANCE)) {
            return Err(self.untimely(element, name, "before"));
        }
        Ok(())
    }

    /// Checks an optional time that must be in the future. Returns it with the tolerance.
    fn check_end(&self, element: Element<'_>, name: &str) -> Result<Option<Timestamp>, Failure> {
        let end = time(element, name)?.map(|end| end.after(TOLERANCE));
        if end.is_some_and(|end| self.now >= end) {
            return Err(self.untimely(element, name, "after"));
        }
        Ok(end)
    }

    fn untimely(&self, element: Element<'_>, name: &str, relation: &str) -> Failure {
        let expected = format!("{name} of {} {relation} {}", element.name(), self.now);
        Reason::Time.failure(expected, element.attribute(name).unwrap_or_default())
    }
}

/// True if no `InResponseTo` is in or below an element.
pub(crate) fn answers_no_request(element: Element<'_>) -> bool {
    element.tree().all(|one| one.attribute("InResponseTo").is_none())
}

/// Requires an assertion of SAML 2.0 about a login, with only supported conditions (Core §2.5.1.1).
fn check_structure(response: Element<'_>, assertion: Element<'_>) -> Result<(), Failure> {
    for element in [response, assertion] {
        equal(
            Reason::Structure,
            "Version",
            "2.0",
            element.attribute("Version").unwrap_or_default(),
        )?;
    }
    if assertion.children(ASSERTION, "AuthnStatement").next().is_none() {
        return Err(Reason::Structure.failure("an AuthnStatement", "none"));
    }
    for condition in assertion.children(ASSERTION, "Conditions").flat_map(Element::elements) {
        if !CONDITIONS.iter().any(|name| condition.is(ASSERTION, name)) {
            let expected = format!("only the conditions {}", CONDITIONS.join(", "));
            return Err(Reason::Structure.failure(expected, &condition.data.name));
        }
    }
    Ok(())
}

fn equal(reason: Reason, name: &str, expected: &str, received: &str) -> Result<(), Failure> {
    if expected == received {
        return Ok(());
    }
    Err(reason.failure(format!("the {name} {expected}"), received))
}

/// Reads an optional time. It is in UTC if it has no zone (Core §1.3.3).
fn time(element: Element<'_>, name: &str) -> Result<Option<Timestamp>, Failure> {
    let Some(text) = element.attribute(name) else { return Ok(None) };
    let time = text.parse().or_else(|_| format!("{text}Z").parse());
    time.map(Some).map_err(|_| Reason::Time.failure(format!("a time in {name}"), text))
}
