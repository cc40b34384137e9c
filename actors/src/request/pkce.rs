//! Proof Key for Code Exchange (RFC 7636) as clients use it: challenges in authorization requests,
//! verifiers in token requests. `janua_base::pkce` compares them when a code is redeemed.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_base::pkce::{Challenge, Proof};

use crate::error::RequestError;

/// Parses the challenge of an authorization request, if it has one (RFC 7636 §4.3).
pub fn challenge(
    text: Option<&str>,
    method: Option<&str>,
) -> Result<Option<Challenge>, RequestError> {
    read(text, method, ["code_challenge", "code_challenge_method"])
}

/// Parses the challenge and its method from a JSON body.
pub fn challenge_in_body(
    text: Option<&str>,
    method: Option<&str>,
) -> Result<Option<Challenge>, RequestError> {
    read(text, method, ["codeChallenge", "codeChallengeMethod"])
}

fn read(
    text: Option<&str>,
    method: Option<&str>,
    [text_field, method_field]: [&str; 2],
) -> Result<Option<Challenge>, RequestError> {
    let Some(text) = text else {
        return match method {
            Some(_) => Err(RequestError::field(text_field, "is required with its method")),
            None => Ok(None),
        };
    };
    if method != Some(Challenge::METHOD) {
        return Err(RequestError::field(method_field, "must be S256"));
    }
    let bytes = URL_SAFE_NO_PAD.decode(text).ok().and_then(|bytes| bytes.try_into().ok());
    let challenge = bytes.map(Challenge).filter(|challenge| challenge.encode() == text);
    let rule = "must be the SHA-256 of a verifier, base64url without padding";
    challenge.map(Some).ok_or_else(|| RequestError::field(text_field, rule))
}

/// Converts the verifier that a client sends with a code. An invalid one (RFC 7636 §4.1) fails like
/// a wrong one.
pub fn proof(verifier: Option<&str>) -> Proof {
    let may = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
    match verifier {
        None => Proof::None,
        Some(text) if (43..=128).contains(&text.len()) && text.bytes().all(may) => {
            Proof::Verifier(Challenge::of(text))
        }
        Some(_) => Proof::Malformed,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // RFC 7636, appendix B.
    const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
    const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";

    #[test]
    fn the_example_of_rfc_7636_verifies() {
        let parsed = challenge(Some(CHALLENGE), Some("S256")).unwrap().unwrap();
        assert_eq!(parsed.encode(), CHALLENGE);
        assert!(proof(Some(VERIFIER)).answers(Some(&parsed)));
        assert!(!proof(Some(CHALLENGE)).answers(Some(&parsed)));
    }

    #[test]
    fn only_s256_and_canonical_challenges_are_accepted() {
        assert_eq!(challenge(None, None).unwrap(), None);
        for method in [None, Some("plain"), Some("s256"), Some("")] {
            assert!(challenge(Some(CHALLENGE), method).is_err(), "{method:?}");
        }
        assert!(challenge(None, Some("S256")).is_err());
        let padded = format!("{CHALLENGE}=");
        let short = &CHALLENGE[..42];
        // Only four bits of the last character are significant, so this is another spelling of the
        // same value.
        let other = format!("{short}N");
        for wrong in
            ["", VERIFIER, &padded, short, &other, "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw+cM"]
        {
            let is_another = challenge(Some(wrong), Some("S256")).ok().flatten();
            assert!(is_another.is_none() || wrong == VERIFIER, "{wrong}");
        }
    }

    #[test]
    fn an_invalid_verifier_proves_nothing() {
        let long = "a".repeat(129);
        for wrong in ["", "short", &VERIFIER[..42], &long, &format!("{}+", &VERIFIER[..42])] {
            assert_eq!(proof(Some(wrong)), Proof::Malformed, "{wrong}");
        }
        assert_eq!(proof(None), Proof::None);
    }
}
