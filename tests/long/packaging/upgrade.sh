# An operator upgrades a single node from the present program to the next one by the guide, and goes back once.

build_next_package() {
  local next
  step "Debian package of the next program"
  next=$(tests/long/next-program)
  strip -o "$work/next-janua" "$next"
  # Both programs have the same version number.
  REVISION=2 "$packaging/debian/build" "$work/next-janua" --output "$work/srv/janua_NEW.deb" --fast
}

agreed_version() { on upgrade janua cluster status --json | jq .agreedVersion; }
has_agreed_version() { [ "$(agreed_version)" = "$1" ]; }

# Checks that the service runs the program $1, with the data version $2, and that no session or data is lost.
expect_service() {
  cmp "$1" <(on upgrade cat "/proc/$(service_property upgrade MainPID)/exe")
  eventually has_agreed_version "$2"
  request --json "$(jq '{refreshToken}' <<<"$session")" --output "$work/session.json" "$url/auth/refresh"
  session=$(jq .data "$work/session.json")
  as_session "$url/organizations" | jq --exit-status '.data.organizations[0].name == "Acme"'
  request --output /dev/null "$url/ui/sign-in"
  for user in "${users[@]}"; do as_user "$user" "$url/auth/login"; done
  users+=("user-${#users[@]}")
  as_user "${users[-1]}" "$url/auth/register"
}

as_session() { request --oauth2-bearer "$(jq --raw-output .accessToken <<<"$session")" "$@"; }

check_upgrade() {
  local page=operations/upgrade.md file=/etc/janua/janua.toml url=https://id.example.com
  local old=$program new=$work/next-janua old_version new_version session user users=(ada)

  step "the old program has a user, a session, an organization and a backup"
  create_public_machine upgrade 31
  bring upgrade "$work/srv/janua_NEW.deb"
  install --mode 644 "$work/srv/janua.deb" "$work/upgrade/root/home/admin/janua_OLD.deb"
  # The operator confirms the question of apt before a downgrade.
  echo 'APT::Get::Assume-Yes "true";' | append upgrade /etc/apt/apt.conf.d/yes
  # The logins of this test exceed the default limit.
  enter upgrade 'sudo janua init id.example.com --email you@example.com --set limits.authentication=100/min'
  enable_service upgrade
  eventually request "$url/health/ready"
  session=$(request --json "{\"email\": \"ada@example.com\", \"password\": \"$password\"}" "$url/auth/register" |
    jq .data.session)
  as_session --output /dev/null --json '{"name": "Acme"}' "$url/organizations"
  enter upgrade 'sudo janua backup before.backup' &>"$work/output"
  keep_recovery_key
  old_version=$(agreed_version)
  new_version=$((old_version + 1))

  step "the limit keeps the data version, and the way back open"
  documented "$page" max_data_version | grep --quiet --line-regexp "max_data_version = $old_version"
  documented "$page" max_data_version | sed 1d | configure upgrade cluster
  on upgrade cat "$file" >"$work/limited.toml"
  follow upgrade "$page" janua_NEW.deb
  expect_service "$new" "$old_version"
  follow upgrade "$page" janua_OLD.deb
  expect_service "$old" "$old_version"
  follow upgrade "$page" janua_NEW.deb
  expect_service "$new" "$old_version"
  on upgrade cat "$file" | cmp - "$work/limited.toml"

  step "the upgrade finishes"
  on upgrade sed --in-place /^max_data_version/d "$file"
  follow upgrade "$page" 'systemctl restart'
  expect_service "$new" "$new_version"

  step "the old program refuses the data, and leaves it intact"
  enter upgrade 'sudo apt install --allow-downgrades ./janua_OLD.deb' || true
  eventually grep 'start a newer version' "$work/upgrade-journal.log"
  not request "$url/health/ready"
  follow upgrade "$page" janua_NEW.deb
  expect_service "$new" "$new_version"

  step "the new program restores the backup of the old one"
  bring upgrade "$work/recovery.key"
  on upgrade systemctl stop janua
  on upgrade rm -r /var/lib/janua/data
  enter upgrade 'sudo janua restore before.backup --recovery-key-file recovery.key'
  on upgrade systemctl start janua
  eventually as_user ada "$url/auth/login"
  not as_user "${users[1]}" "$url/auth/login"
  lose upgrade
}
