//! The list `allowedIpRanges` in binary form, for requests that check all organizations of a user.

use std::net::IpAddr;

use ipnet::IpNet;
use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use super::Organization;
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};

/// The first and the last address of each range, in ascending order. The record is absent if there are no ranges.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct IpRanges {
    #[serde(with = "codec::bytes")]
    v4: Vec<u8>,
    #[serde(with = "codec::bytes")]
    v6: Vec<u8>,
}

impl Record for IpRanges {
    const KIND: u16 = 147;
    const BOUND: Bound = Bound::Per("Organization");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = OrganizationId;
}

impl IpRanges {
    /// Writes the record of an organization whose list was `before`.
    pub(super) fn update(
        context: &mut ApplyContext<'_, '_>,
        organization: &Organization,
        before: &[String],
    ) -> Result<(), StorageError> {
        match organization.settings.allowed_ip_ranges.as_slice() {
            same if same == before => {}
            [] => context.delete::<Self>(organization.id),
            list => context.put::<Self>(organization.id, &Self::of(list))?,
        }
        Ok(())
    }

    fn of(list: &[String]) -> Self {
        let mut ranges: Vec<IpNet> = list.iter().filter_map(|text| text.parse().ok()).collect();
        ranges.sort_by_key(|range| (range.network(), range.prefix_len()));
        ranges.dedup_by(|inner, outer| outer.contains(&*inner));
        let mut all = Self::default();
        for bound in ranges.iter().flat_map(|range| [range.network(), range.broadcast()]) {
            match bound {
                IpAddr::V4(bound) => all.v4.extend(bound.octets()),
                IpAddr::V6(bound) => all.v6.extend(bound.octets()),
            }
        }
        all
    }

    pub(super) fn contains(&self, address: IpAddr) -> bool {
        match address.to_canonical() {
            IpAddr::V4(address) => is_within(&self.v4, address.octets()),
            IpAddr::V6(address) => is_within(&self.v6, address.octets()),
        }
    }
}

/// True if an address is a bound, or follows the first address of a range.
fn is_within<const N: usize>(bounds: &[u8], address: [u8; N]) -> bool {
    bounds.as_chunks::<N>().0.binary_search(&address).err().is_none_or(|index| index % 2 == 1)
}

#[cfg(test)]
mod tests {
    use super::super::access::allows_address;
    use super::*;

    #[test]
    fn the_binary_form_accepts_the_same_addresses_as_the_list() {
        let list = ["10.0.0.20/30", "::10/124", "10.0.0.16/28", "10.0.0.16/30", "10.0.0.3/32"];
        let list = list.map(String::from);
        let ranges = IpRanges::of(&list);
        for start in ["10.0.0.", "::ffff:10.0.0.", "::"] {
            for end in 0..40 {
                let address: IpAddr = format!("{start}{end}").parse().expect("an address");
                assert_eq!(ranges.contains(address), allows_address(&list, Some(address)));
            }
        }
    }
}
