//! Email addresses, usernames and phone numbers.

use janua_base::email::EmailAddress;
use janua_base::username;
use janua_services::phone::PhoneNumber;
use janua_services::texts::language_tag;
use utoipa::openapi::Schema;

use super::{Field, Rule, Violation, not_empty, string};

/// An email address (RFC 5321, RFC 6531).
pub type Email = Field<EmailRule>;

/// Rule of [`Email`].
pub struct EmailRule;

impl Rule for EmailRule {
    type Sent = String;
    type Value = EmailAddress;

    fn parse(text: &String) -> Result<EmailAddress, Violation> {
        not_empty(text)?;
        text.parse().map_err(Violation::new)
    }

    /// The format `email` would reject Unicode and surrounding spaces. The maximum length applies only
    /// to the normalized address.
    fn schema() -> impl Into<Schema> {
        string("alice@example.com")
            .pattern(Some("^[^@]+@[^@]+$"))
            .description(Some("Email address"))
    }
}

/// A username.
pub type Username = Field<UsernameRule>;

/// Rule of [`Username`].
pub struct UsernameRule;

impl Rule for UsernameRule {
    type Sent = String;
    type Value = username::Username;

    fn parse(text: &String) -> Result<Self::Value, Violation> {
        not_empty(text)?;
        text.parse().map_err(Violation::new)
    }

    fn schema() -> impl Into<Schema> {
        string("alice").pattern(Some("^[^@]+$"))
    }
}

/// Returns the rule of an email address that only a request with a username may omit.
pub fn email_or_username(
    username: &Option<Username>,
) -> impl FnOnce(&Option<Email>, &()) -> garde::Result {
    move |email, ()| {
        if email.is_some() || username.is_some() { Ok(()) } else { Err(Violation::missing().error) }
    }
}

/// A phone number (ITU-T E.164) with an existing country code.
pub type Phone = Field<PhoneRule>;

/// Rule of [`Phone`].
pub struct PhoneRule;

impl Rule for PhoneRule {
    type Sent = String;
    type Value = PhoneNumber;

    fn parse(text: &String) -> Result<PhoneNumber, Violation> {
        text.parse().map_err(Violation::new)
    }

    fn schema() -> impl Into<Schema> {
        string("+14155550123").pattern(Some(r"^\+[1-9][0-9]{6,14}$"))
    }
}

/// A language tag (BCP 47), such as `pt-BR`.
pub type Locale = Field<LocaleRule>;

/// Rule of [`Locale`].
pub struct LocaleRule;

impl Rule for LocaleRule {
    type Sent = String;
    type Value = String;

    fn parse(text: &String) -> Result<String, Violation> {
        language_tag(text)
            .ok_or_else(|| Violation::new("must be a language tag such as en or pt-BR"))
    }

    fn schema() -> impl Into<Schema> {
        string("en").max_length(Some(35))
    }
}

#[cfg(test)]
mod tests {
    use garde::Validate;

    use super::*;

    #[test]
    fn only_email_addresses_are_accepted() {
        for good in ["user@example.com", "a+b@sub.example.co", "jürgen@müller.example"] {
            assert!(Email::new(good).validate().is_ok(), "{good}");
        }
        let long = format!("{}@example.com", "x".repeat(250));
        for bad in ["user", "user@", "@example.com", "a b@example.com", "a@b@c.example", &long] {
            assert!(Email::new(bad).validate().is_err(), "{bad}");
        }
    }

    #[test]
    fn only_phone_numbers_are_accepted() {
        for good in ["+1234567890", "+9876543210", "+4915112345678"] {
            assert!(Phone::new(good).validate().is_ok(), "{good}");
        }
        for bad in ["", "1234567890", "+0123456789", "+12", "+1234567890123456", "+9991234567"] {
            assert!(Phone::new(bad).validate().is_err(), "{bad}");
        }
    }
}
