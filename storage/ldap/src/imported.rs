//! Imported accounts that wait for their entries. The first connection that finds the entry takes the account.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::view::View;
use janua_state::identity::users::{LdapIdentity, User};

use crate::EntryAccount;

/// The order in which Active Directory writes the bytes of a GUID.
const WINDOWS_ORDER: [usize; 16] = [3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15];

/// Makes an account wait for an entry. Returns false if another account already does.
pub(crate) fn await_entry(
    context: &mut ApplyContext<'_, '_>,
    identity: &LdapIdentity,
    user: UserId,
) -> Result<bool, StorageError> {
    let key = (identity.connection, identity.entry.as_slice());
    if context.contains::<EntryAccount>(key)? {
        return Ok(false);
    }
    context.put::<EntryAccount>(key, &EntryAccount::new(user, 0, context.now))?;
    Ok(true)
}

/// Finds the account that waits for the entry with this id.
pub(crate) fn account(view: &View<'_>, id: &[u8]) -> Result<Option<User>, StorageError> {
    for text in texts_of(id) {
        let LdapIdentity { connection, entry } = LdapIdentity::imported(&text);
        if let Some(link) = view.get::<EntryAccount>((connection, &entry))? {
            return view.get(link.user);
        }
    }
    Ok(None)
}

/// The texts by which other servers name an id. A binary GUID has two.
fn texts_of(id: &[u8]) -> Vec<String> {
    let Ok(bytes) = <[u8; 16]>::try_from(id) else {
        return Vec::from_iter(String::from_utf8(id.to_vec()));
    };
    let to_text = |bytes: [u8; 16]| {
        let hex = format!("{:032x}", u128::from_be_bytes(bytes));
        [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-")
    };
    vec![to_text(WINDOWS_ORDER.map(|index| bytes[index])), to_text(bytes)]
}

#[cfg(test)]
mod tests {
    use super::texts_of;

    #[test]
    fn a_guid_of_active_directory_begins_with_three_little_endian_numbers() {
        let id = Vec::from_iter(0..16);
        assert_eq!(texts_of(&id)[0], "03020100-0504-0706-0809-0a0b0c0d0e0f");
    }
}
