# Each ecosystem has one pull request for all compatible updates. A breaking update has its own.
version: 2

updates:
  - package-ecosystem: cargo
    directories: ["/", "/actors/saml/fuzz"]
    schedule:
      interval: weekly
    allow:
      - dependency-type: all
    # These crates define the stored bytes.
    ignore:
      - dependency-name: sled
      - dependency-name: bincode
      - dependency-name: protobuf
      # Cargo.toml has the reason.
      - dependency-name: parking_lot
        versions: [">=0.13"]
    groups:
      # New Unicode tables change index keys (docs/internals/versions.md). They must not block other updates.
      unicode:
        patterns: ["unicode-normalization", "idna*", "icu_*"]
      cargo:
        update-types: [minor, patch]

  - package-ecosystem: npm
    directories:
      - /sdk/typescript
      - /sdk/typescript/examples/*
      - /tests/peers/*
      - /tests/peers/applications/moved/page
    schedule:
      interval: weekly
    groups:
      npm:
        update-types: [minor, patch]

  - package-ecosystem: pip
    directories: ["/sdk/python", "/tests/peers/*"]
    schedule:
      interval: weekly
    # The SDK keeps the lower bounds of its dependencies.
    versioning-strategy: increase-if-necessary
    groups:
      pip:
        update-types: [minor, patch]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    # The workflows name major versions, so this group includes them.
    groups:
      workflows:
        patterns: ["*"]
