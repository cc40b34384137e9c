source: trellis
settings:
  mail: {brand: Trellis}
  branding: {primaryColor: "#0f766e"}
groups:
  staff: {}
permissions:
  "projects:view": {name: View projects, description: See all projects, roles: [viewer]}
  "projects:create": {name: Create projects, description: Start and lead a project, roles: [member]}
  "projects:finish": {name: Finish projects, description: Mark any project as finished, roles: [admin]}
roles:
  manager:
    name: Manager
    description: Creates and finishes projects
    permissions: [organizations:read, members:read, roles:read, projects:view, projects:create, projects:finish]
  contributor:
    name: Contributor
    description: Creates projects
    permissions: [organizations:read, members:read, roles:read, projects:view, projects:create]
  accountant:
    name: Accountant
    description: Sees projects and billing
    permissions: [organizations:read, members:read, roles:read, projects:view, billing:read]
texts:
  en:
    texts:
      audit.app.project.created: "{user} created the project {target}"
      audit.app.project.finished: "{user} finished the project {target}"
webhooks:
  trellis:
    url: http://localhost:4000/webhooks
    events: [organization.member_removed, organization.member_suspended, user.suspended, organization.deleted]
    secret: {env: JANUA_WEBHOOK_SECRET}
