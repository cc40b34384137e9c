//! The rule of data version 3: a document without a revision is never stale.

use super::{ApplyDocument, SourceRevision};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::view::View;

pub(super) fn require_current(document: &ApplyDocument, view: &View<'_>) -> Result<(), ApplyError> {
    let stored = view.get::<SourceRevision>(document.source.as_str())?;
    if let Some((given, SourceRevision(applied))) = document.revision.zip(stored)
        && given < applied
    {
        return Err(Rejection::StaleRevision { given, applied }.into());
    }
    document.require_planned_records(view)
}
