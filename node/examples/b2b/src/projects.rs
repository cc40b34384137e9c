//! The projects of each organization, in the memory of one copy. Replace this file with your database.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use janua::api::EventKind::{MemberRemoved, MemberSuspended, OrganizationDeleted, UserSuspended};

#[derive(Clone)]
pub struct Project {
    pub name: String,
    pub lead: Option<janua::SessionUser>,
}

#[derive(Clone, Default)]
pub struct Projects(Arc<Mutex<HashMap<String, Vec<Project>>>>);

impl Projects {
    pub fn with<T>(&self, organization: &str, work: impl FnOnce(&mut Vec<Project>) -> T) -> T {
        work(self.0.lock().expect("a lock").entry(organization.into()).or_default())
    }

    /// Deletes the projects of a deleted organization, and frees those of a lead who loses access.
    pub async fn follow(&self, mut events: janua::api::Events) -> Result<(), janua::ApiError> {
        while let Some(event) = events.next().await? {
            let mut all = self.0.lock().expect("a lock");
            match event.kind {
                OrganizationDeleted { organization_id } => drop(all.remove(&organization_id)),
                MemberRemoved { organization_id, user_id } | MemberSuspended { organization_id, user_id } => {
                    remove_lead(all.entry(organization_id).or_default(), &user_id);
                }
                UserSuspended { user_id } => all.values_mut().for_each(|projects| remove_lead(projects, &user_id)),
                _ => {}
            }
        }
        Ok(())
    }
}

fn remove_lead(projects: &mut [Project], user: &str) {
    projects.iter_mut().for_each(|project| drop(project.lead.take_if(|lead| lead.id == user)));
}
