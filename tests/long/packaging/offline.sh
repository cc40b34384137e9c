# An operator follows the guide for a site without internet, once for each source of certificates.

check_offline() {
  local page=guides/without-internet.md url=https://id.corp.internal backups=$work/file-server/janua
  check_certificate_files
  rm -r "$backups"
  check_own_authority
}

create_site_machine() {
  create_machine "$@"
  bring "$1" "$work"/{corp-root.crt,tls.crt,tls.key}
  follow "$1" "$page" update-ca-certificates
}

# Starts the configured node, and gives Ada an account.
start_site() {
  local token
  follow "$1" "$page" secrets.txt
  eventually request "$url/ui/sign-in"
  eventually compgen -G "$backups/*.backup"
  follow "$1" "$page" password-link
  token=$(grep --only-matching --perl-regexp "$url/\S*token=\K[\w-]+" "$work/output")
  request --output /dev/null --json "{\"token\": \"$token\", \"newPassword\": \"$password\"}" "$url/auth/password/reset"
  as_user ada "$url/auth/login"
  not as_user grace "$url/auth/register"
}

check_certificate_files() {
  step "a site with certificate files, a directory for backups and no mail server"
  issue_certificate tls id.corp.internal
  create_site_machine site 31
  follow site "$page" http.tls_key
  keep_recovery_key
  start_site site
  request --output /dev/null "$url/console/docs/"

  step "the check rejects a key that only root can read"
  on site chmod 600 /etc/janua/tls.key
  not enter site 'sudo janua config check'

  step "a renewed certificate needs no restart"
  issue_certificate tls id.corp.internal
  bring site "$work"/tls.{crt,key}
  enter site "$(documented "$page" http.tls_key | sed 1q)"
  enter site 'sudo janua config check'
  openssl pkey -in "$work/tls.key" -pubout -out "$work/tls.pub"
  eventually request --pinnedpubkey "$work/tls.pub" "$url/health/ready"

  step "a drill beside the running node changes nothing in the directory"
  local cluster
  on site janua backup --scheduled
  list_backups >"$work/before"
  cluster=$(grep --only-matching --max-count=1 --extended-regexp '[0-9a-f]{32}' "$work/before")
  create_site_machine drill 32
  bring drill "$work/recovery.key"
  follow drill "$page" http.tls_key
  follow drill "$page" 'janua restore'
  at=32 as_user ada "$url/auth/login"
  # Only the running node has added files.
  list_backups | comm -3 "$work/before" - | not grep --invert-match --perl-regexp "^\tincrement-$cluster-"

  step "after a real loss, the copy continues the backups"
  lose site
  follow drill operations/single-node.md 'cluster resume'
  eventually on drill janua backup --scheduled
  lose drill
}

check_own_authority() {
  step "a site whose authority offers ACME"
  create_site_machine voter 31
  follow voter "$page" acme.directory
  start_site voter

  step "a second node saves an account that no backup has"
  open_cluster_port voter
  create_site_machine copy 32
  enter copy "sudo $(invitation voter)"
  enable_service copy
  eventually has_every_shard copy
  lose voter
  eventually status_has copy ^unavailable
  follow copy operations/single-node.md 'cluster recover'
  at=32 as_user ada "$url/auth/login"
  eventually on copy janua backup --scheduled

  step "a purge removes the files of janua init, and keeps the backups"
  purge copy
  compgen -G "$backups/*.backup"
  lose copy
}

list_backups() { find "$backups" -type f -printf '%f %s %T@\n' | sort; }

has_every_shard() {
  on "$1" janua cluster status --json | jq --exit-status 'all(.shards[]; [.replicas[].caughtUp] == [true, true])'
}
