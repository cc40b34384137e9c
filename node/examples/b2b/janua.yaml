source: trellis
settings:
  mail: {brand: Trellis}
  branding: {primaryColor: "#0f766e", upgradeUrl: "https://trellis.example/pricing"}
groups:
  staff: {}
permissions:
  "projects:view": {name: View projects, description: See all projects, roles: [viewer]}
  "projects:create": {name: Create projects, description: Start and lead a project, roles: [member]}
texts:
  en:
    texts:
      audit.app.project.created: "{user} created the project {name}"
