//! Commands that no other test runs. `World` checks that each change of a tenant's state has an event.

use janua_base::ids::TenantId;
use janua_base::rate::Rate;

use super::fixtures::passkey;
use super::*;
use crate::features::mfa::RenewBackupCodes;
use crate::features::passkeys::RecordInvalidSignature;
use crate::features::upstream::{Claim, Release};
use crate::features::{accounts, passkeys, phones};
use crate::frame::level::Bucket;
use crate::frame::limits::ActionLimit;
use crate::frame::outbox::Channel;
use crate::identity::tenants::{Algorithm, Configure, RotateSigningKey, SigningKey, Tenant};
use crate::identity::users::{Activity, RecordActivity};
use crate::identity::{email_verification, tenants};

#[test]
fn changes_of_accounts_have_events() {
    let limit = || ActionLimit { bucket: Bucket::EmailVerification, rate: Rate::OFF };
    let mut world = World::unverified();
    let state = secret(1, 5);
    let claim = [1; 16];
    let anonymous = Principal::Anonymous;
    let email = email(1);
    let mail = |number| mail(1, number, Channel::Mail);
    world.must_all([
        request(
            acting(1),
            &email_verification::Send { email: email.clone(), mail: mail(40), limit: limit() },
        ),
        request(
            anonymous,
            &email_verification::Request {
                email,
                mail: mail(41),
                limit: limit(),
                requester: email_verification::Requester::Unknown,
            },
        ),
        request(anonymous, &Claim { state, provider: "acme".into(), claim }),
        request(anonymous, &Release { state, claim, exchanged: None }),
        request(Principal::Operator, &accounts::Create::from(new_user(2))),
        request(
            Principal::System,
            &RecordActivity {
                activity: vec![Activity { user: user(1), session: session(1), seen: START }],
            },
        ),
    ]);
    let challenge = secret(1, 8);
    let user = Some(user(1));
    let invalid = RecordInvalidSignature { challenge, user, reason: "signature".into() };
    assert_eq!(world.propose(invalid), Err(Rejection::InvalidCredentials));

    let mut world = World::with_stranger();
    world.must_all([
        request(acting(1), &phones::Confirm { code: [1; 32] }),
        request(
            acting(1),
            &RenewBackupCodes {
                verified: Some(1),
                backup_codes: vec![secret(1, 42)],
                proof: None,
                policy: POLICY,
            },
        ),
        request(acting(1), &passkeys::Rename { id: passkey().id, name: "Laptop".into() }),
    ]);
}

pub(super) fn key(number: u32) -> SigningKey {
    SigningKey {
        number,
        kid: format!("key-{number}"),
        algorithm: Algorithm::EdDSA,
        created: START,
        retires: None,
        private: encrypted(b"key"),
        public: Some("{}".into()),
    }
}

pub(super) fn create_tenant() -> tenants::Create {
    let tenant = Tenant {
        id: TenantId::default_tenant(),
        number: TENANT,
        name: "Acme".into(),
        slug: "acme".into(),
        created: START,
        settings: "{}".into(),
        revision: 1,
        key: encrypted(b"key"),
        signing_key: 1,
    };
    tenants::Create {
        tenant,
        signing_key: key(1),
        api_keys: Vec::new(),
        storage_quota: None,
        replace: false,
    }
}

#[test]
fn changes_of_tenants_have_events() {
    let create = create_tenant();
    let name = "Acme Ltd".into();
    let paths = vec!["name".into()];
    let configure = Configure {
        revision: 1,
        name,
        settings: "{}".into(),
        storage_quota: None,
        paths,
        address: None,
        held_urls: None,
        ends_passkeys: false,
        changes_values: true,
        providers: Vec::new(),
    };
    let mut world = World::new();
    world.must_all([
        request(Principal::System, &create),
        request(Principal::Operator, &configure),
        request(
            Principal::Operator,
            &tenants::SetTexts { language: "nl".into(), texts: tenants::OwnTexts::default() },
        ),
        request(
            Principal::Operator,
            &tenants::SetLogo { scheme: "dark".into(), logo: tenants::Logo(vec![1]) },
        ),
        request(Principal::Operator, &tenants::RemoveTexts { language: "nl".into() }),
        request(Principal::Operator, &tenants::RemoveLogo { scheme: "dark".into() }),
        request(Principal::Operator, &RotateSigningKey { key: key(2), max_ttl_ms: 1 }),
        request(Principal::Operator, &tenants::RevokeSigningKeys { key: key(3) }),
        request(Principal::Operator, &tenants::EndSessions),
        request(Principal::Operator, &tenants::SignOut { key: key(4) }),
        request(Principal::System, &tenants::Erase { max: 1, generation: 0 }),
    ]);
    // After a restore, a new tenant can receive the number of a completely erased one.
    assert_eq!(world.propose(create.clone()), Err(Rejection::NotFound));
    world.must_all([
        request(Principal::System, &tenants::Erase { max: 1000, generation: 0 }),
        request(Principal::System, &create),
        request(Principal::Operator, &configure),
        request(
            Principal::Operator,
            &tenants::SetTexts { language: "nl".into(), texts: tenants::OwnTexts::default() },
        ),
    ]);
}
