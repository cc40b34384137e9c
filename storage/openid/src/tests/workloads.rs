//! Trusted issuers, and the tokens of their clients.

use super::*;

#[test]
fn the_tokens_of_a_client_survive_a_new_workload_and_end_with_a_lost_one() {
    let mut scene = Scene::new();
    let id = |number| TrustedIssuerId::new(1, number);
    let federate = |scene: &mut Scene, numbers: &[u128]| {
        let workload =
            |it: &u128| Workload { issuer: id(*it), subject: "job".into(), claims: "{}".into() };
        let client = scene.change_client(|client| {
            client.auth_method = AuthMethod::FederatedJwt;
            client.federation = numbers.iter().map(workload).collect();
        });
        Epochs::of(&client, None)
    };
    let is_valid = |scene: &Scene, since| {
        scene.get::<Client>(APP).unwrap().has_kept_workloads(&scene.view(), since).unwrap()
    };
    for id in [id(1), id(2)] {
        let issuer = "https://ci.example".into();
        let keys = KeySource::Set("{}".into());
        let new =
            TrustedIssuer { id, issuer, keys, max_ttl: 3600, is_enabled: true, created: START };
        scene.propose(CreateTrustedIssuer(new)).unwrap();
    }
    let tokens = [&[1][..], &[1, 2], &[1], &[1, 2]].map(|numbers| federate(&mut scene, numbers));
    let update = UpdateTrustedIssuer { id: id(1), keys: None, max_ttl: Some(60), is_enabled: None };
    assert_eq!(scene.propose(update).unwrap().max_ttl, 60);
    assert_eq!(tokens.map(|since| is_valid(&scene, since)), [true, false, true, true]);
    let disable =
        UpdateTrustedIssuer { id: id(2), keys: None, max_ttl: None, is_enabled: Some(false) };
    scene.propose(disable).unwrap();
    scene.propose(DeleteTrustedIssuer { id: id(1) }).unwrap();
    assert_eq!(tokens.map(|since| is_valid(&scene, since)), [false; 4]);
}
