//! Searches of the service account for one user, and for the groups of that user.

use std::collections::HashSet;

use janua_base::timestamp::Timestamp;
use janua_ldap_state::groups::GroupEntry;
use janua_ldap_state::{Entry, EntryProblem, LdapConnection, Preset, Settings};

use crate::client::{Client, Dn, Filter, LdapError, Networks, RawEntry, Search, TOO_LARGE};
use crate::mapping::{self, GROUP_NAME};
use crate::membership::{MEMBER_UID, allow_hidden_root, domain_of, member_attributes, root_above};
use crate::uid::{UID, Uid};

/// The computed attribute of Active Directory with a name such as `CORP\ada`.
const DOWN_LEVEL_NAME: &str = "msDS-PrincipalName";

/// Maximum number of the direct and indirect groups of one entry. Active Directory permits about 1,000.
pub(crate) const MAX_NESTED_GROUPS: usize = 2000;

/// The number of members whose groups one search finds.
const MEMBERS_PER_SEARCH: usize = 50;

/// The entry of a user, with the name for its bind.
pub(crate) struct NamedEntry {
    pub dn: String,
    pub entry: Entry,
    pub uid: Option<Uid>,
    pub has_expired_password: bool,
}

/// A connection of the service account.
pub(crate) struct Reader {
    pub client: Client,
    /// The settings of the connection. The first of their URLs is the one that has responded.
    pub settings: Settings,
    pub now: Timestamp,
    /// The data version of the cluster.
    pub version: u16,
}

impl Reader {
    /// Binds at the first server that responds. Rejected credentials reach no second one.
    pub async fn open(
        connection: &LdapConnection,
        password: &str,
        networks: &Networks,
        now: Timestamp,
        version: u16,
    ) -> Result<Self, LdapError> {
        let mut settings = connection.settings.clone();
        let mut failure = LdapError::Timeout;
        for url in &connection.settings.urls {
            let bind = async {
                let mut client =
                    Client::connect(url, settings.ca_certificate.as_deref(), networks).await?;
                client.bind(&settings.bind_dn, password).await.map(|()| client)
            };
            match bind.await {
                Ok(client) => return Ok(Self { client, settings, now, version }),
                Err(LdapError::Rejected { code: code @ (32 | 34 | 48 | 49), message }) => {
                    return Err(LdapError::ServiceBind { code, message });
                }
                Err(error) => failure = error,
            }
            settings.urls.rotate_left(1);
        }
        Err(failure)
    }

    /// Finds at most two entries with a username or, if the name has an `@`, with that email address.
    ///
    /// Active Directory also has the names `ada@corp.example` and `CORP\ada`.
    pub async fn find_by_name(
        &mut self,
        name: &str,
    ) -> Result<Vec<Result<NamedEntry, EntryProblem>>, LdapError> {
        let Settings { attributes: names, users, preset, .. } = &self.settings;
        let is_windows = *preset == Preset::ActiveDirectory;
        let domain = domain_of(&users.base_dn);
        if is_windows && let Some((prefix, account)) = name.split_once('\\') {
            let is_own = |raw: &RawEntry| match raw.texts(DOWN_LEVEL_NAME).next() {
                Some(own) => {
                    own.split('\\').next().is_some_and(|it| it.eq_ignore_ascii_case(prefix))
                }
                None => domain.split('.').next() == Some(prefix),
            };
            let filter = Filter::equal("sAMAccountName", account);
            return self
                .find(filter, Some(DOWN_LEVEL_NAME), |raw| prefix == domain || is_own(raw))
                .await;
        }
        let mut filters = vec![Filter::equal(&names.username, name)];
        if let Some((account, suffix)) = name.rsplit_once('@') {
            filters.push(Filter::equal(&names.email, name));
            if is_windows {
                filters.push(Filter::equal("userPrincipalName", name));
                filters
                    .extend((suffix == domain).then(|| Filter::equal("sAMAccountName", account)));
            }
        }
        self.find(Filter::any(filters), None, |_| true).await
    }

    /// Finds the only entry with an id.
    pub async fn find_by_id(&mut self, id: &[u8]) -> Result<Option<NamedEntry>, LdapError> {
        let filter = Filter::equal(&self.settings.attributes.id, id);
        let mut found = self.find(filter, None, |_| true).await?;
        Ok(found.pop().and_then(Result::ok).filter(|one| found.is_empty() && one.entry.id == id))
    }

    /// Finds at most two users that match a filter and a condition, which may read one further attribute.
    async fn find(
        &mut self,
        filter: Filter,
        attribute: Option<&str>,
        condition: impl Fn(&RawEntry) -> bool,
    ) -> Result<Vec<Result<NamedEntry, EntryProblem>>, LdapError> {
        let Self { client, settings, now, version } = self;
        let filter = parse(&settings.users.filter)?.and(filter);
        let mut attributes = mapping::user_attributes(settings, *version);
        let mut found = Vec::new();
        attributes.extend(attribute);
        let search = Search::below(&settings.users.base_dn, &filter, &attributes);
        let searched = client.search(search, |raw| {
            if found.len() < 2 && condition(&raw) {
                found.push(mapping::user(&raw, settings, *now).map(|entry| NamedEntry {
                    entry,
                    uid: Uid::of(&raw),
                    has_expired_password: mapping::has_expired_password(&raw, *now),
                    dn: raw.dn,
                }));
            }
            Ok(())
        });
        searched.await?;
        Ok(found)
    }

    /// True if the entry of another user disputes the `uid` of the entry `dn`.
    pub async fn is_shared(&mut self, dn: &str, uid: &Uid) -> Result<bool, LdapError> {
        let Self { client, settings, .. } = self;
        let filter = parse(&settings.users.filter)?.and(Filter::equal(UID, &uid.value));
        let attributes = [settings.attributes.id.as_str()];
        let mut is_shared = false;
        let search = Search::below(&settings.users.base_dn, &filter, &attributes);
        let searched = client.search(search, |other| {
            is_shared |=
                other.dn != dn && (!uid.is_in_dn || Uid::new(&other.dn, &uid.value).is_in_dn);
            Ok(())
        });
        searched.await?;
        Ok(is_shared)
    }

    /// Finds the groups that list a DN or a `uid`, and the groups of those.
    pub async fn groups_of(
        &mut self,
        dn: &str,
        uid: Option<&Uid>,
    ) -> Result<Vec<GroupEntry>, LdapError> {
        let Self { client, settings, .. } = self;
        let Some(groups) = &settings.groups else { return Ok(Vec::new()) };
        let of_groups = parse(&groups.filter)?;
        let attributes = [settings.attributes.id.as_str(), GROUP_NAME];
        let with_member = |dn: &str, uid: Option<&str>| {
            Filter::any(member_attributes(settings.preset).iter().filter_map(|name| {
                Some(Filter::equal(name, if *name == MEMBER_UID { uid? } else { dn }))
            }))
        };
        let mut found = Vec::new();
        let mut seen = HashSet::new();
        let mut members = vec![with_member(dn, uid.map(|uid| uid.value.as_str()))];
        while !members.is_empty() {
            let next = members.split_off(members.len().saturating_sub(MEMBERS_PER_SEARCH));
            let filter = of_groups.and(Filter::any(next));
            let mut follow = |raw: RawEntry, is_inside: bool| {
                if Dn::parse(raw.dn.as_bytes()).is_some_and(|dn| seen.insert(dn)) {
                    members.push(with_member(&raw.dn, None));
                    found.extend(mapping::group(&raw, settings).ok().filter(|_| is_inside));
                }
                if seen.len() > MAX_NESTED_GROUPS { Err(TOO_LARGE) } else { Ok(()) }
            };
            let inside = Search::below(&groups.base_dn, &filter, &attributes);
            client.search_at_once(inside, |raw| follow(raw, true)).await?;
            if let Some(base) = root_above(&groups.base_dn) {
                let outside =
                    client.search_at_once(Search { base, ..inside }, |raw| follow(raw, false));
                allow_hidden_root(outside.await)?;
            }
        }
        Ok(found)
    }
}

/// Parses a filter of the settings.
pub(crate) fn parse(filter: &str) -> Result<Filter, LdapError> {
    filter.parse().map_err(|_| LdapError::Protocol("a filter is invalid"))
}
