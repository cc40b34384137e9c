//! The reason `decryption`.

use aws_lc_rs::rsa::{
    OAEP_SHA1_MGF1SHA1, OAEP_SHA256_MGF1SHA256, OAEP_SHA384_MGF1SHA384, OAEP_SHA512_MGF1SHA512,
    OaepPrivateDecryptingKey, OaepPublicEncryptingKey, PrivateDecryptingKey,
};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_saml::Reason::{Algorithm, Audience, Decryption, Signature, Structure};

use crate::connection::{IDP_PEM, SP_KEY, SP_PEM};
use crate::provider::{
    ASSERTION, ENCRYPTION, Edit, accepted, encrypt, encrypted, prepared, rejected, response, sign,
    signed,
};

const CBC: &str = "2001/04/xmlenc#aes256-cbc";

/// Changes the bytes of the first element with `name`.
fn with_bytes(xml: &str, name: &str, change: impl FnOnce(&mut Vec<u8>)) -> String {
    let text = xml.element(name).split(['<', '>']).nth(2).expect("text");
    let mut bytes = STANDARD.decode(text.replace('\n', "")).expect("Base64");
    change(&mut bytes);
    xml.with(text, &STANDARD.encode(bytes))
}

#[test]
#[ignore = "needs xmlsec1"]
fn aes_works_with_each_key_size_in_both_modes() {
    let assertion = signed(ASSERTION);
    for bits in [128, 192, 256] {
        for cipher in
            [format!("2001/04/xmlenc#aes{bits}-cbc"), format!("2009/xmlenc11#aes{bits}-gcm")]
        {
            let template = ENCRYPTION.with(CBC, &cipher);
            let xml = response(&encrypt(&assertion, &template, &format!("aes-{bits}"), SP_PEM));
            assert_eq!(accepted(&xml).profile.subject, "ada@example.com");
        }
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn one_signature_inside_or_outside_is_sufficient() {
    accepted(&signed(&response(&encrypted(ASSERTION))));
    accepted(&signed(&response(&encrypted(&signed(ASSERTION)))));
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_plaintext_may_have_a_declaration_and_use_outer_namespaces() {
    let assertion = signed(ASSERTION);
    accepted(&response(&encrypted(&format!("<?xml version=\"1.0\"?>\n{assertion}"))));
    let declaration = r#" xmlns:saml="urn:oasis:names:tc:SAML:2.0:assertion""#;
    let xml = response(&encrypted(&assertion.with(declaration, "")));
    accepted(&xml.before(" ID=", r#" xmlns="urn:a&amp;b""#));
    let inner = format!("<saml:EncryptedAssertion{declaration}");
    let shadowed = xml.with("<saml:EncryptedAssertion", &inner).without("saml:Issuer");
    accepted(&shadowed.with(declaration, r#" xmlns:saml="urn:other""#));
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_key_may_stand_beside_the_data_and_beside_keys_for_others() {
    let xml = response(&encrypted(&signed(ASSERTION)));
    let key = xml.element("e:EncryptedKey");
    let method =
        r##"<RetrievalMethod URI="#key" Type="http://www.w3.org/2001/04/xmlenc#EncryptedKey"/>"##;
    let beside = |keys: &str| xml.with(key, method).before("</saml:EncryptedAssertion>", keys);
    accepted(&beside(&key.before("xmlns:e", r#"Id="key" "#)));
    let other = with_bytes(key, "e:CipherValue", |bytes| bytes.reverse());
    accepted(&beside(&(other + &key.before("xmlns:e", r#"Recipient="https://sp.test/saml" "#))));
    rejected(&beside(""), Decryption, "an EncryptedKey");
}

#[test]
#[ignore = "needs xmlsec1"]
fn oaep_may_have_a_label() {
    let template =
        ENCRYPTION.before("</e:EncryptionMethod>", "<e:OAEPparams>9lWu3Q==</e:OAEPparams>");
    accepted(&response(&encrypt(&signed(ASSERTION), &template, "aes-256", SP_PEM)));
}

/// Version 1.2 of `xmlsec1` has only SHA-1 for OAEP, so the test encrypts its session key again.
#[test]
#[ignore = "needs xmlsec1"]
fn oaep_works_with_the_same_hash_for_digest_and_mask() {
    let private = PrivateDecryptingKey::from_pkcs8(&SP_KEY).unwrap();
    let public = OaepPublicEncryptingKey::new(private.public_key()).unwrap();
    let private = OaepPrivateDecryptingKey::new(private).unwrap();
    let original = response(&encrypted(&signed(ASSERTION)));
    for (algorithm, standard, hash) in [
        (&OAEP_SHA1_MGF1SHA1, "2000/09/xmldsig", "sha1"),
        (&OAEP_SHA256_MGF1SHA256, "2001/04/xmlenc", "sha256"),
        (&OAEP_SHA384_MGF1SHA384, "2001/04/xmldsig-more", "sha384"),
        (&OAEP_SHA512_MGF1SHA512, "2001/04/xmlenc", "sha512"),
    ] {
        let xml = with_bytes(&original, "e:CipherValue", |bytes| {
            let mut buffer = [0; 256];
            let key = private.decrypt(&OAEP_SHA1_MGF1SHA1, bytes, &mut buffer, None).unwrap();
            public.encrypt(algorithm, key, bytes, None).unwrap();
        });
        let parameters = format!(
            r#"<DigestMethod Algorithm="http://www.w3.org/{standard}#{hash}"/>
            <MGF xmlns="http://www.w3.org/2009/xmlenc11#" Algorithm="http://www.w3.org/2009/xmlenc11#mgf1{hash}"/>"#
        );
        let xml = xml
            .with("2001/04/xmlenc#rsa-oaep-mgf1p", "2009/xmlenc11#rsa-oaep")
            .before("</e:EncryptionMethod>", &parameters);
        accepted(&xml);
        rejected(&xml.with(&format!("mgf1{hash}"), "mgf1sha224"), Decryption, "mgf1sha224");
    }
}

/// `openssl pkeyutl` has encrypted the key of 32 sevens for each line of the file.
#[test]
#[ignore = "needs xmlsec1"]
fn oaep_works_with_different_hashes_for_digest_and_mask() {
    let cipher = bergshamra::crypto::cipher::from_uri(&format!("http://www.w3.org/{CBC}")).unwrap();
    let data = cipher.encrypt(&[7; 32], signed(ASSERTION).as_bytes()).unwrap();
    let original =
        with_bytes(&response(&encrypted(ASSERTION)), "xenc:CipherValue", |bytes| *bytes = data);
    for line in include_str!("keys/oaep.txt").lines() {
        let (parameters, key) = line.rsplit_once(' ').unwrap();
        let xml =
            with_bytes(&original, "e:CipherValue", |bytes| *bytes = STANDARD.decode(key).unwrap());
        let xml = xml.before("</e:EncryptionMethod>", parameters);
        accepted(&xml);
        for damaged in [
            xml.before("</e:EncryptionMethod>", "<e:OAEPparams>9lWu3Q==</e:OAEPparams>"),
            with_bytes(&xml, "e:CipherValue", |bytes| bytes[9] ^= 1),
            with_bytes(&xml, "e:CipherValue", |bytes| bytes.fill(255)),
            with_bytes(&xml, "e:CipherValue", |bytes| bytes.extend([1, 1])),
        ] {
            rejected(&damaged, Decryption, "other encrypted content");
        }
    }
}

#[test]
#[ignore = "needs xmlsec1"]
fn rsa_1_5_triple_des_and_cipher_references_are_rejected() {
    let assertion = signed(ASSERTION);
    let changed =
        |old, new, key| response(&encrypt(&assertion, &ENCRYPTION.with(old, new), key, SP_PEM));
    rejected(&changed("rsa-oaep-mgf1p", "rsa-1_5", "aes-256"), Decryption, "rsa-1_5");
    rejected(&changed("aes256-cbc", "tripledes-cbc", "des-192"), Decryption, "tripledes-cbc");
    let xml = response(&encrypted(&assertion));
    let reference = r#"<xenc:CipherReference URI="file:///etc/passwd"/>"#;
    rejected(&xml.with(xml.element("xenc:CipherValue"), reference), Decryption, "CipherReference");
}

#[test]
#[ignore = "needs xmlsec1"]
fn a_signed_response_is_verified_before_decryption() {
    let xml = signed(&response(&encrypted(&signed(ASSERTION))));
    let damaged = with_bytes(&xml, "xenc:CipherValue", |bytes| bytes.truncate(20));
    rejected(&damaged, Signature, "a changed Response");
}

#[test]
#[ignore = "needs xmlsec1"]
fn the_cause_of_a_fault_is_shown_only_after_a_signature_has_verified() {
    let assertion = signed(ASSERTION);
    let valid = encrypted(&assertion);
    let flip = |index: fn(usize) -> usize| {
        with_bytes(&valid, "xenc:CipherValue", |bytes| {
            let index = index(bytes.len());
            bytes[index] ^= 0x40;
        })
    };
    let faults = [
        (encrypt(&assertion, ENCRYPTION, "aes-256", IDP_PEM), Decryption),
        // In CBC mode these bytes change the length of the padding, and the first `<`.
        (flip(|length| length - 17), Decryption),
        (encrypted(&assertion.with("</saml:Subject>", "")), Structure),
        (flip(|_| 0), Structure),
        (encrypted(&format!("<!DOCTYPE a>{assertion}")), Structure),
        (encrypted(&assertion.before("@", "<!---->")), Structure),
        (encrypted(&signed(&ASSERTION.with("_assertion", "_response"))), Structure),
        (encrypted(&format!("<a>{assertion}</a>")), Structure),
        (encrypted(&ASSERTION.replace("saml:Assertion", "saml:EncryptedAssertion")), Structure),
        (encrypted(&assertion.with("rsa-sha256", "rsa-md5")), Algorithm),
        (encrypted(&assertion.with("ada@", "mallory@")), Signature),
        (encrypted(&sign(&prepared(ASSERTION), SP_PEM)), Signature),
    ];
    let uniform = rejected(&response(&encrypted(ASSERTION)), Decryption, "");
    assert!(uniform.suggests_new_key);
    for (content, reason) in faults {
        assert_eq!(rejected(&response(&content), Decryption, ""), uniform);
        assert_ne!(rejected(&signed(&response(&content)), reason, ""), uniform);
    }

    let foreign = signed(&ASSERTION.with("saml</saml:Audience>", "other</saml:Audience>"));
    rejected(&response(&encrypted(&foreign)), Audience, "https://sp.test/other");
}

/// A second scan of the ids would allocate their set again. Unlike a duration, that is exact.
#[test]
#[ignore = "needs xmlsec1"]
fn a_large_envelope_does_not_reveal_a_valid_padding_by_its_duration() {
    let ids: String = (0..14_000).map(|number| format!(r#"<a ID="i{number}"/>"#)).collect();
    let extensions = format!("<samlp:Extensions>{ids}</samlp:Extensions>");
    let large = |content: &str| response(content).before("<samlp:Status>", &extensions);
    accepted(&large(&encrypted(&signed(ASSERTION))));

    let valid = encrypted("<a/>");
    // This byte of the initialization vector changes the length of the padding.
    let invalid = with_bytes(&valid, "xenc:CipherValue", |bytes| bytes[15] ^= 0x40);
    let [valid, invalid] = [large(&valid), large(&invalid)].map(|xml| {
        let reject = || drop(rejected(&xml, Decryption, "other encrypted content"));
        // The first call also loads the keys.
        reject();
        allocation_counter::measure(reject).bytes_total
    });
    assert!(valid.abs_diff(invalid) < 100_000, "{valid} and {invalid} bytes");
}
