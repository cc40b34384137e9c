//! Default names of passkeys. A user with several passkeys recognizes each by its provider, such as "1Password".
//!
//! Invariant: no rule depends on the provider. Janua requests no attestation, so an authenticator can claim any AAGUID.

use std::ops::Range;

use serde_cbor_2::Value as Cbor;
use webauthn_rs::prelude::Uuid;

/// Name of a passkey whose provider is unknown.
pub(super) const DEFAULT_NAME: &str = "Passkey";

/// Position of the AAGUID, which identifies the model of an authenticator, in authenticator data (WebAuthn §6.5.1).
const AAGUID: Range<usize> = 37..53;

/// Common providers by their AAGUID, from <https://github.com/passkeydeveloper/passkey-authenticator-aaguids>.
const PROVIDERS: &[(&str, &str)] = &[
    ("fbfc3007-154e-4ecc-8c0b-6e020557d7bd", "iCloud Keychain"),
    ("dd4ec289-e01d-41c9-bb89-70fa845d4bf2", "iCloud Keychain"),
    ("ea9b8d66-4d01-1d21-3ce4-b6b48cb575d4", "Google Password Manager"),
    ("d3452668-01fd-4c12-926c-83a4204853aa", "Microsoft Password Manager"),
    ("08987058-cadc-4b81-b6e1-30de50dcbe96", "Windows Hello"),
    ("6028b017-b1d4-4c02-b4b3-afcdafc96bb2", "Windows Hello"),
    ("9ddd1817-af5a-4672-a2b9-3e3dd95000a9", "Windows Hello"),
    ("53414d53-554e-4700-0000-000000000000", "Samsung Pass"),
    ("adce0002-35bc-c60a-648b-0b25f1f05503", "Chrome on Mac"),
    ("771b48fd-d3d4-4f74-9232-fc157ab0507a", "Edge on Mac"),
    ("bada5566-a7aa-401f-bd96-45619a55120d", "1Password"),
    ("d548826e-79b4-db40-a3d8-11116f7e8349", "Bitwarden"),
    ("531126d6-e717-415c-9320-3d9aa6981239", "Dashlane"),
    ("f3809540-7f14-49c1-a8b3-8f813b225541", "Enpass"),
    ("fdb141b2-5d84-443e-8a35-4698c205a502", "KeePassXC"),
    ("0ea242b4-43c4-4a1b-8b17-dd6d0b6baec6", "Keeper"),
    ("b78a0a55-6ef8-d246-a042-ba0f6d55050c", "LastPass"),
    ("b84e4048-15dc-4dd0-8640-f4f60813c8af", "NordPass"),
    ("50726f74-6f6e-5061-7373-50726f746f6e", "Proton Pass"),
    ("42b4fb4a-2866-43b2-9bf7-6c6669c2e5d3", "Titan Security Key"),
    ("19083c3d-8383-4b18-bc03-8f1c9ab2fd1b", "YubiKey 5"),
    ("cb69481e-8ff7-4039-93ec-0a2729a154a8", "YubiKey 5"),
    ("ee882879-721c-4913-9775-3dfcce97072a", "YubiKey 5"),
    ("ff4dac45-ede8-4ec2-aced-cf66103f4335", "YubiKey 5"),
    ("24673149-6c86-42e7-98d9-433fb5b73296", "YubiKey 5 with Lightning"),
    ("a02167b9-ae71-4ac7-9a07-06432ebb6f1c", "YubiKey 5 with Lightning"),
    ("c5ef55ff-ad9a-4b9f-b580-adebafe026d0", "YubiKey 5 with Lightning"),
    ("2fc0579f-8113-47ea-b116-bb5a8db9202a", "YubiKey 5 NFC"),
    ("a25342c0-3cdc-4414-8e46-f4807fca511c", "YubiKey 5 NFC"),
    ("d7781e5d-e353-46aa-afe2-3ca49f13332a", "YubiKey 5 NFC"),
    ("fa2b99dc-9e39-4257-8f92-4a30d23c4118", "YubiKey 5 NFC"),
];

/// Returns the name for a new passkey that its owner has not named.
pub(super) fn default_name(attestation_object: &[u8]) -> &'static str {
    let Some(aaguid) = aaguid_of(attestation_object) else { return DEFAULT_NAME };
    let aaguid = aaguid.to_string();
    let provider = PROVIDERS.iter().find(|(known, _)| *known == aaguid);
    provider.map_or(DEFAULT_NAME, |(_, name)| *name)
}

fn aaguid_of(attestation_object: &[u8]) -> Option<Uuid> {
    let object: Cbor = serde_cbor_2::from_slice(attestation_object).ok()?;
    let Cbor::Map(fields) = object else { return None };
    let Cbor::Bytes(data) = fields.get(&Cbor::Text("authData".into()))? else { return None };
    Uuid::from_slice(data.get(AAGUID)?).ok()
}
