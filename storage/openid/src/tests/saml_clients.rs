//! Entity ids and certificates.

use super::*;

#[test]
fn an_entity_id_has_one_client_and_never_a_self_registered_one() {
    let mut scene = Scene::new();
    let id = |number| ClientId::new(1, number);
    let named = |entity_id: &str| ClientSettings {
        saml: Some(Box::new(Saml { entity_id: entity_id.into(), ..Saml::default() })),
        ..ClientSettings::for_saml()
    };
    let create = |id, max| CreateClient { settings: named("urn:a"), ..create_client(id, max) };
    let update = |id, settings| UpdateClient { id, revision: 0, settings, secret: token(0) };
    assert_eq!(scene.propose(create(id(1), Some(10))).unwrap().settings.saml, None);
    scene.propose(create(id(2), None)).unwrap();
    assert_eq!(scene.propose(create(id(3), None)), Err(Rejection::IdentifierTaken));
    assert_eq!(scene.propose(update(id(2), settings())), Err(Rejection::InvalidInput));
    scene.propose(update(id(2), named("urn:b"))).unwrap();
    scene.propose(create(id(3), None)).unwrap();
    assert_eq!(scene.propose(update(id(3), named("urn:b"))), Err(Rejection::IdentifierTaken));
    scene.propose(DeleteClient { id: id(2) }).unwrap();
    assert_eq!(scene.count::<EntityIdOwner>(), 1);
    assert_eq!(Client::of_entity_id(&scene.view(), "urn:a").unwrap().unwrap().id, id(3));
}

#[test]
fn exactly_one_of_at_most_ten_certificates_is_active() {
    let mut scene = Scene::new();
    let id = |number| SamlCertificateId::new(1, number);
    let add = |number: u128, is_fallback| {
        let pem = number.to_string();
        let certificate = SamlCertificate { id: id(number), pem, expires: START, is_active: true };
        AddSamlCertificate {
            key: SamlKey { certificate, private_key: encrypted(b"key") },
            is_fallback,
        }
    };
    for number in 1..=10 {
        assert_eq!(scene.propose(add(number, false)).unwrap().is_active, number == 1);
    }
    assert_eq!(scene.propose(add(11, false)), Err(Rejection::TooManySamlCertificates));
    assert_eq!(scene.propose(add(11, true)).unwrap().id, id(1));
    assert_eq!(scene.propose(DeleteSamlCertificate(id(1))), Err(Rejection::SamlCertificateActive));
    assert!(scene.propose(ActivateSamlCertificate(id(2))).unwrap().is_active);
    scene.propose(DeleteSamlCertificate(id(1))).unwrap();
    assert_eq!(scene.propose(ActivateSamlCertificate(id(1))), Err(Rejection::NotFound));
}
