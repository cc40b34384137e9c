//! Mails that are stored because no mail server is configured. The operator of a development
//! deployment reads them, and the log mentions them.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join_all;
use janua_base::codec;
use janua_base::ids::{MessageId, ShardId, TenantId, TenantNumber};
use janua_base::payer::Party;
use janua_base::timestamp::Timestamp;
use janua_state::frame::outbox::{Channel, Content, Message};
use janua_state::frame::pagination::{Cursor, Page, PageRequest};
use janua_state::frame::residence::Residence;
use janua_state::frame::view::View;
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use super::message::{MailContent, MailKind};
use super::notices;
use super::render::{Rendered, render_with_list};
use crate::error::RequestError;
use crate::gateway::Kind;
use crate::outbox;
use crate::runtime::{LocalNode, Runtime};
use crate::shard::ShardHandle;
use crate::tenant::{CachedTenant, TenantInner, TenantRef};

/// Maximum number of mails whose content another node may request at once.
const MAX_MAILS: usize = 10_000;

/// Time for which a list waits for a tenant that is between two shards.
const MAX_HANDOVER: Duration = Duration::from_secs(2);

/// Mail that is stored instead of sent.
#[derive(Serialize, Deserialize)]
pub struct StoredMail {
    pub id: MessageId,
    /// Tenant that the mail belongs to.
    pub tenant: TenantId,
    /// The recipient's address.
    pub to: String,
    pub subject: String,
    /// The content as text.
    pub text: String,
    /// The content as HTML.
    pub html: String,
    /// Links in the mail.
    pub links: Vec<String>,
    /// Time of creation.
    pub created: Timestamp,
}

/// A request for mails to the leader of a shard.
type MailsRequest = (ShardId, Selection);

/// The newest mails of one or several shards.
#[derive(Default, Serialize, Deserialize)]
struct NewestMails {
    mails: Vec<StoredMail>,
    /// Number of all mails.
    total: usize,
    /// The tenants that have moved to or from these shards.
    residences: Vec<Residence>,
}

impl NewestMails {
    /// True if a tenant has left one shard, and no other one serves it.
    fn lacks_moved_tenant(&self) -> bool {
        let is_served =
            |tenant| self.residences.iter().any(|it| it.tenant == tenant && it.serves());
        self.residences.iter().any(|it| it.served_until().is_some() && !is_served(it.tenant))
    }
}

/// Selects the newest mails before a position. Ids are in the order of their creation.
#[derive(Serialize, Deserialize)]
struct Selection {
    before: Option<Vec<u8>>,
    max: usize,
}

impl Selection {
    fn includes(&self, id: MessageId) -> bool {
        self.before.as_ref().is_none_or(|before| id.as_bytes().as_slice() < before.as_slice())
    }
}

impl Runtime {
    /// Finds a stored mail of a tenant.
    pub async fn stored_mail(
        &self,
        tenant: &TenantRef,
        id: MessageId,
    ) -> Result<Option<StoredMail>, RequestError> {
        // The newest mail before the first position behind the id.
        let request = PageRequest { cursor: Some(Cursor::at((id, 0_u8))), offset: 0, limit: 1 };
        let page = self.stored_mails(Some(tenant), &request).await?;
        Ok(page.items.into_iter().find(|mail| mail.id == id))
    }

    /// Lists stored mails of one tenant or of all, newest first.
    pub async fn stored_mails(
        &self,
        tenant: Option<&TenantRef>,
        request: &PageRequest,
    ) -> Result<Page<StoredMail>, RequestError> {
        let node = self.node();
        let end = request.offset.saturating_add(request.limit);
        let before = request.cursor.as_ref().map(|cursor| cursor.position().to_vec());
        // One more than the page shows that another page follows.
        let selection = Selection { before, max: end.saturating_add(1) };
        let NewestMails { mut mails, total, .. } = match tenant {
            Some(tenant) => {
                let number = tenant.number();
                node.read_local(node.shards.of(number), Some(number), &selection).await?
            }
            None => node.read_all_shards(&selection).await?,
        };
        mails.sort_by_key(|mail| Reverse(mail.id));
        // Source and target of a move may both have listed a mail.
        mails.dedup_by_key(|mail| mail.id);
        let has_more = mails.len() > end;
        let items: Vec<_> = mails.into_iter().take(end).skip(request.offset).collect();
        let last = items.last().filter(|_| has_more);
        let next = last.map(|mail| Cursor::at(*mail.id.as_bytes()));
        Ok(Page { items, total: u32::try_from(total).unwrap_or(u32::MAX), next })
    }
}

impl LocalNode {
    /// Reads the newest mails of every shard.
    ///
    /// The shards answer at different moments, so a tenant that moves meanwhile may be in none of them. The list is then
    /// read again. That ends after a time, because no shard serves a tenant that was deleted just after its move.
    async fn read_all_shards(
        self: &Arc<Self>,
        selection: &Selection,
    ) -> Result<NewestMails, RequestError> {
        let deadline = Instant::now() + self.extend_limit(MAX_HANDOVER);
        loop {
            let reads = self.shards.iter().map(|shard| self.read_from_leader(shard, selection));
            let mut all = NewestMails::default();
            for found in try_join_all(reads).await? {
                all.mails.extend(found.mails);
                all.total += found.total;
                all.residences.extend(found.residences);
            }
            if !all.lacks_moved_tenant() || Instant::now() >= deadline {
                return Ok(all);
            }
            sleep(MAX_HANDOVER / 50).await;
        }
    }

    /// Reads the newest mails of a shard from its leader.
    async fn read_from_leader(
        self: &Arc<Self>,
        shard: &ShardHandle,
        selection: &Selection,
    ) -> Result<NewestMails, RequestError> {
        let question = codec::encode(&(shard.id(), selection))?;
        let here = || self.read_local(shard, None, selection);
        let there = |answer: Bytes| match codec::decode::<Option<NewestMails>>(&answer)? {
            Some(mails) => Ok(mails),
            None => Err(shard.not_leader()),
        };
        self.query_leader(shard, (Kind::Outbox, question), here, there).await
    }

    /// Reads the newest mails of a shard that this node leads, of one tenant or of all.
    async fn read_local(
        self: &Arc<Self>,
        shard: &ShardHandle,
        tenant: Option<TenantNumber>,
        selection: &Selection,
    ) -> Result<NewestMails, RequestError> {
        let records = shard.read().await?;
        let tenants = match tenant {
            Some(tenant) => vec![tenant],
            None => View::new(&records, TenantNumber::CLUSTER).senders_here()?,
        };
        // Records can only be read oldest first, so a newer mail displaces the oldest selected one.
        let mut newest: BTreeMap<MessageId, (TenantNumber, Message)> = BTreeMap::new();
        let mut total = 0;
        for number in tenants {
            View::new(&records, number).scan::<Message>(Channel::Stored, None, |mail| {
                total += 1;
                if selection.includes(mail.id) {
                    newest.insert(mail.id, (number, mail));
                }
                if newest.len() > selection.max {
                    newest.pop_first();
                }
                ControlFlow::Continue(())
            })?;
        }
        let mut mails = Vec::new();
        for (number, mail) in newest.into_values().rev() {
            let Some(tenant) = View::new(&records, number).tenant()? else { continue };
            let id = tenant.id;
            let tenant = TenantRef(TenantInner::new(id.clone(), number, self.clone()));
            let Rendered { to, subject, text, html, link, .. } = tenant.rendered(&mail).await?;
            let links = if link.is_empty() { Vec::new() } else { vec![link] };
            let created = mail.created;
            let mail =
                StoredMail { id: mail.id, tenant: id, to, subject, text, html, links, created };
            mails.push(mail);
        }
        Ok(NewestMails { mails, total, residences: Residence::all(&records)? })
    }
}

/// Handles the request of another node for the mails of a shard that this node leads.
pub(crate) async fn answer(node: &Arc<LocalNode>, question: &[u8]) -> Option<Vec<u8>> {
    let (shard, selection): MailsRequest = codec::decode(question).ok()?;
    let selection = Selection { max: selection.max.min(MAX_MAILS), ..selection };
    let mails = node.read_local(node.shards.get(shard)?, None, &selection).await.ok();
    codec::encode(&mails).ok()
}

impl TenantRef {
    /// Reads the content of a mail of the outbox.
    pub(crate) fn mail_content(
        &self,
        cached: &CachedTenant,
        mail: &Message,
    ) -> Result<MailContent, RequestError> {
        match &mail.content {
            Content::Notice(notice) => Ok(self.notice_content(notice)),
            Content::Encrypted(_) => outbox::decrypt(&cached.key, mail),
        }
    }

    /// Renders a mail of the outbox.
    pub(crate) async fn rendered(&self, mail: &Message) -> Result<Rendered, RequestError> {
        let cached = self.cached().await?;
        self.rendered_with(&cached, mail).await
    }

    /// Renders a mail of the outbox with these settings, in the language of its recipient.
    pub(crate) async fn rendered_with(
        &self,
        cached: &CachedTenant,
        mail: &Message,
    ) -> Result<Rendered, RequestError> {
        let content = self.mail_content(cached, mail)?;
        let records = self.read().await?;
        let view = self.0.view(&records);
        let user = match (&content.kind, mail.payer) {
            // The account has another address than these mails.
            (MailKind::EmailChange | MailKind::EmailChanged, Party::User(id)) => {
                view.get::<User>(id)?
            }
            _ => view.user_by_email(&content.to)?,
        };
        let settings = &cached.settings;
        let locale = user.and_then(|user| user.profile.locale);
        let t =
            settings.texts.select([locale.as_deref().unwrap_or_default(), &settings.mail.locale]);
        let list = match &mail.content {
            Content::Notice(notice) => notices::lines(notice, &t),
            Content::Encrypted(_) => Vec::new(),
        };
        let rendered = render_with_list(content, &list, settings, &t)?;
        Ok(rendered.with_branded_sender(settings, &self.node().defaults))
    }
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [
            ("request", Format::of_value::<MailsRequest>()),
            ("reply", Format::of_value::<Option<NewestMails>>()),
        ];
        golden::check("golden/stored_mails.txt", &formats);
    }
}
