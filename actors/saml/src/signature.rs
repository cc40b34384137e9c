//! XML signatures in the profile of SAML (Core §5.4).
//!
//! Invariant: `bergshamra` receives only signatures of the one permitted form. It would otherwise
//! read files, run XPath and XSLT, and accept SHA-1.

use bergshamra::core::algorithm::{
    ECDSA_SHA256, ECDSA_SHA384, ECDSA_SHA512, ENVELOPED_SIGNATURE, EXC_C14N,
    EXC_C14N_WITH_COMMENTS, RSA_SHA256, RSA_SHA384, RSA_SHA512, SHA256, SHA384, SHA512,
};
use bergshamra::core::ns::DSIG;
use bergshamra::crypto::sign;
use bergshamra::dsig::verify::verify_all_document;
use bergshamra::{DsigContext, KeysManager, VerifyResult};

use crate::xml::{self, Element, limit};
use crate::{Certificate, Failure, Reason};

const METHODS: [&str; 6] =
    [RSA_SHA256, RSA_SHA384, RSA_SHA512, ECDSA_SHA256, ECDSA_SHA384, ECDSA_SHA512];
const DIGESTS: [&str; 3] = [SHA256, SHA384, SHA512];
/// Both give the same result, because a response has no comments.
const CANONICALIZATIONS: [&str; 2] = [EXC_C14N, EXC_C14N_WITH_COMMENTS];

/// Maximum number of keys that are tried for a signature.
pub const MAX_CANDIDATES: usize = 3;

/// 2048 bits. The cryptographic library enforces it; this value only selects the reason.
const MIN_RSA_BYTES: usize = 256;
/// Canonicalization processes the `PrefixList` of `InclusiveNamespaces` again for each element.
const MAX_PREFIXES: usize = 16;
const MAX_PREFIX_LIST_BYTES: usize = 256;

/// Verifies all signatures in the document of `root`. Only the `signable` elements may have one.
/// Returns true if there is a signature.
pub fn verify(
    root: Element<'_>,
    signable: &[Element<'_>],
    trusted: &[Certificate],
) -> Result<bool, Failure> {
    let mut signatures = Vec::new();
    for &parent in signable {
        if let Some(signature) = parent.children(DSIG, "Signature").next() {
            check_form(signature, parent)?;
            signatures.push((signature, parent));
        }
    }
    let count = root.tree().filter(|element| element.is(DSIG, "Signature")).count();
    if count != signatures.len() {
        let expected = "at most one Signature in the message and one in an Assertion";
        return Err(Reason::Signature.failure(expected, "another Signature"));
    }
    if signatures.is_empty() {
        return Ok(false);
    }

    // `KeyInfo` adds no trust, but selects among the trusted certificates.
    let named: Vec<_> =
        signatures.iter().filter_map(|&(one, _)| decode(one, "X509Certificate")).collect();
    let mut candidates: Vec<_> = trusted.iter().collect();
    candidates.sort_by_key(|certificate| !named.contains(&certificate.der));
    let mut keys = KeysManager::new();
    keys.add_keys(candidates.into_iter().filter_map(Certificate::key).take(MAX_CANDIDATES));
    // This context uses only `keys`, whatever `KeyInfo` contains.
    let results = verify_all_document(&DsigContext::new(keys), root.document).unwrap_or_default();
    for (signature, parent) in signatures {
        if !results.iter().any(|result| covers(result, parent)) {
            return Err(mismatch(signature, parent, trusted));
        }
    }
    Ok(true)
}

/// Verifies the `signature` of a query, in Base64 (Bindings §3.4.4.1).
pub fn verify_query(
    query: &str,
    method: &str,
    signature: &str,
    trusted: &[Certificate],
) -> Result<(), Failure> {
    let algorithm = sign::from_uri(method).ok().filter(|_| METHODS.contains(&method));
    let expected = "a signature with SHA-256 or stronger";
    let algorithm = algorithm.ok_or_else(|| Reason::Algorithm.failure(expected, method))?;
    let signature = xml::decode_base64(signature).unwrap_or_default();
    let mut keys = trusted.iter().filter_map(|one| one.key()?.to_signing_key().ok()?);
    if keys.any(|key| algorithm.verify(&key, query.as_bytes(), &signature).unwrap_or(false)) {
        return Ok(());
    }
    let expected = "a signature with a certificate of the application";
    Err(Reason::Signature.failure(expected, "another key or a changed query"))
}

/// True if a signature is valid and its reference led to `parent`. Equal text is not sufficient:
/// an `ID` can have the form of an XPointer to another element.
fn covers(result: &VerifyResult, parent: Element<'_>) -> bool {
    let VerifyResult::Valid { references, .. } = result else { return false };
    references.iter().any(|reference| reference.resolved_node == Some(parent.id))
}

fn check_form(signature: Element<'_>, parent: Element<'_>) -> Result<(), Failure> {
    let info = only(signature, "SignedInfo")?;
    check_attributes(info)?;
    let reference = only(info, "Reference")?;
    let id = parent.attribute("ID").unwrap_or_default();
    let uri = reference.attribute("URI").unwrap_or_default();
    if uri.strip_prefix('#') != Some(id) {
        return Err(Reason::Signature.failure(format!("a Reference to #{id}"), uri));
    }

    check_algorithm(only(info, "SignatureMethod")?, &METHODS)?;
    check_algorithm(only(reference, "DigestMethod")?, &DIGESTS)?;
    check_algorithm(only(info, "CanonicalizationMethod")?, &CANONICALIZATIONS)?;
    let lists = reference.children(DSIG, "Transforms");
    let transforms: Vec<_> = lists.flat_map(Element::elements).collect();
    let algorithms: Vec<_> = transforms.iter().map(|&transform| algorithm(transform)).collect();
    let is_permitted = matches!(
        algorithms[..], [ENVELOPED_SIGNATURE, second] if CANONICALIZATIONS.contains(&second)
    );
    // The library skips other elements, and reads only the first list.
    let is_one_list = reference.children(DSIG, "Transforms").count() == 1
        && transforms.iter().all(|transform| transform.is(DSIG, "Transform"));
    if !is_permitted || !is_one_list {
        let expected = format!("the transforms {ENVELOPED_SIGNATURE} and {EXC_C14N}");
        return Err(Reason::Algorithm.failure(expected, algorithms.join(", ")));
    }
    Ok(())
}

fn check_attributes(info: Element<'_>) -> Result<(), Failure> {
    for attribute in info.tree().flat_map(|element| &element.data.attributes) {
        // The library would read `x:Algorithm` in place of the `Algorithm` that was checked.
        if attribute.name.prefix.is_some() {
            let expected = "attributes without a namespace in SignedInfo";
            return Err(Reason::Signature.failure(expected, attribute.name.prefixed_name()));
        }
        if attribute.name.local_name == "PrefixList" {
            limit(attribute.value.len(), MAX_PREFIX_LIST_BYTES, "bytes in a PrefixList")?;
            limit(attribute.value.split_whitespace().count(), MAX_PREFIXES, "inclusive prefixes")?;
        }
    }
    Ok(())
}

fn only<'a>(parent: Element<'a>, name: &'a str) -> Result<Element<'a>, Failure> {
    match parent.children(DSIG, name).collect::<Vec<_>>()[..] {
        [child] => Ok(child),
        ref all => Err(Reason::Signature.failure(format!("one {name}"), all.len())),
    }
}

fn algorithm(method: Element<'_>) -> &str {
    method.attribute("Algorithm").unwrap_or_default()
}

fn check_algorithm(method: Element<'_>, permitted: &[&str]) -> Result<(), Failure> {
    if permitted.contains(&algorithm(method)) {
        return Ok(());
    }
    // A provider's settings show the last part of the URI, such as `rsa-sha256`.
    let names: Vec<_> = permitted
        .iter()
        .filter_map(|uri| uri.trim_end_matches('#').rsplit(['#', '/']).next())
        .collect();
    let expected = format!("the {} {}", method.name(), names.join(" or "));
    Err(Reason::Algorithm.failure(expected, algorithm(method)))
}

/// Decodes the first element of a signature with this name.
fn decode(signature: Element<'_>, name: &str) -> Option<Vec<u8>> {
    let element = signature.tree().find(|element| element.is(DSIG, name))?;
    xml::decode_base64(&element.text())
}

/// Describes a signature that no trusted key verifies.
fn mismatch(signature: Element<'_>, parent: Element<'_>, trusted: &[Certificate]) -> Failure {
    let size = decode(signature, "SignatureValue").unwrap_or_default().len();
    if size < MIN_RSA_BYTES && trusted.iter().any(|one| one.rsa_bytes() == Some(size)) {
        let received = format!("{} bits", size * 8);
        return Reason::Algorithm.failure("an RSA key of at least 2048 bits", received);
    }
    let fingerprints: Vec<_> = trusted.iter().map(Certificate::fingerprint).collect();
    let expected = format!("a signature with the certificate {}", fingerprints.join(" or "));
    let received = match decode(signature, "X509Certificate").and_then(Certificate::from_der) {
        Some(named) if trusted.iter().any(|one| one.der == named.der) => {
            format!("a changed {}", parent.name())
        }
        Some(named) => format!("one with the certificate {}", named.fingerprint()),
        None => format!("another key or a changed {}", parent.name()),
    };
    Failure { suggests_new_key: true, ..Reason::Signature.failure(expected, received) }
}
