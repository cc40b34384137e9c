// The projects of each organization, in memory. Replace this file with your database.
const byOrganization = new Map();

const newProject = (name, lead) => ({ id: crypto.randomUUID(), name, lead, isFinished: false });

export function list(organizationId) {
  if (!byOrganization.has(organizationId)) byOrganization.set(organizationId, [newProject('Get to know Trellis')]);
  return byOrganization.get(organizationId);
}

export function count() {
  return [...byOrganization.values()].flat().length;
}

export function create(organizationId, name, lead) {
  const project = newProject(name, lead);
  list(organizationId).unshift(project);
  return project;
}

export function finish(organizationId, projectId) {
  const project = list(organizationId).find(({ id }) => id === projectId);
  if (project) project.isFinished = true;
  return project;
}

export function removeLead(organizationId, userId) {
  for (const project of byOrganization.get(organizationId) ?? []) {
    if (project.lead?.id === userId) project.lead = undefined;
  }
}

export function removeLeadEverywhere(userId) {
  for (const organizationId of byOrganization.keys()) removeLead(organizationId, userId);
}

export function removeAll(organizationId) {
  byOrganization.delete(organizationId);
}
