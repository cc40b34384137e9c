//! Hosted pages, for applications without login pages of their own. They use the same functions as
//! the public API and no others.
//!
//! Every page works with plain HTML forms; only passkeys and proofs of work need a script. A login ends in one of three
//! ways:
//!
//! - With `redirect_uri`, the browser returns to that page of the application. It brings a
//!   single-use code for `POST /auth/oauth/exchange`.
//! - With `return_to`, the browser continues at that address of this server, such as a page of an extension.
//! - Without either, the browser shows the account page. A cookie holds the access token. Scripts
//!   cannot read the cookie, and no endpoint of the API accepts it.
//!
//! Invariant: a `GET` changes nothing and consumes no token, because mail scanners open links before the user
//! does. The token of a mailed link stays in the URL, so that a reload works, until the page's form posts it.
//! The exception is the ticket of an `arrival`, which no link contains.
//!
//! The handler of a form makes its change and redirects, or returns an error. It never renders a page: [`form`] has the way
//! back to it.

pub mod account;
mod application;
mod arrival;
pub mod assets;
mod backup_codes;
pub mod connection;
pub mod consequences;
pub mod cookies;
mod email_code;
pub mod error_page;
mod first_organization;
pub mod form;
pub mod form_errors;
pub mod frame;
pub mod hosted_flow;
pub mod icons;
mod impersonation;
mod invitation;
mod magic_link;
mod mailed;
mod mfa;
pub mod notice;
pub mod organizations;
mod outcome;
pub mod page;
pub mod passkeys;
mod password;
mod password_reset;
pub mod person;
mod proof_of_work;
mod protocol;
pub mod requirement;
mod saml;
pub mod sign_in;
mod sign_up;
mod single_sign_on;
mod step_up;
mod steps;
pub mod time;
pub mod upstream;
mod verification_mail;
mod verify;

use janua_http::capability::Capability;
pub use janua_services::texts;

pub use self::protocol::PageProtocol;

/// Path prefix of the hosted pages.
const PREFIX: &str = "/ui/";

/// Returns the endpoints of the pages, of their forms and of their static files. They are for browsers,
/// so the API documents omit them.
pub fn capability() -> Capability {
    let pages = [
        sign_in::endpoints(),
        application::endpoints(),
        arrival::endpoints(),
        sign_up::endpoints(),
        magic_link::endpoints(),
        email_code::endpoints(),
        proof_of_work::endpoints(),
        password::endpoints(),
        password_reset::endpoints(),
        verify::endpoints(),
        mfa::endpoints(),
        backup_codes::endpoints(),
        step_up::endpoints(),
        steps::endpoints(),
        passkeys::endpoints(),
        upstream::endpoints(),
        impersonation::endpoints(),
        saml::endpoints(),
        invitation::endpoints(),
        organizations::endpoints(),
        account::endpoints(),
        notice::endpoints(),
        assets::endpoints(),
    ];
    let pages = pages.into_iter().flatten().map(|page| page.with_protocol(&PageProtocol));
    Capability::new(pages.chain(account::redirects()).collect()).undocumented()
}

#[cfg(test)]
mod tests {
    use janua_http::base_path::ATTRIBUTES;

    #[test]
    fn every_attribute_with_an_address_is_known() {
        let files = ["templates", "../provisioning/templates"].into_iter().flat_map(|directory| {
            std::fs::read_dir(format!("{}/{directory}", env!("CARGO_MANIFEST_DIR"))).unwrap()
        });
        for file in files {
            let template = std::fs::read_to_string(file.unwrap().path()).unwrap();
            for value in ["=\"/", "=\"{{ page.flow.", "=\"{{ page.action(", "=\"{{ page.address"] {
                for (at, _) in template.match_indices(value) {
                    let name = template[..at].rsplit(char::is_whitespace).next().unwrap();
                    assert!(ATTRIBUTES.contains(&name), "{name}");
                }
            }
        }
    }
}
