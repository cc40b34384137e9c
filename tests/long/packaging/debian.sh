# The life of the Debian package, with its example configuration.

check_debian() {
  local file=/etc/janua/janua.toml secrets=/var/lib/janua/secrets.txt url=http://10.0.0.30:3000 pid

  step "lintian, and the rating of the unit"
  lintian --allow-root --fail-on error "$work/srv/janua.deb"
  systemd-analyze security --offline=true --threshold=20 "$packaging/debian/janua.service" | tail -n 1

  step "the installation starts nothing"
  create_machine debian 30
  ls "$work"/debian/root/usr/share/{man/man1/janua.1.gz,bash-completion/completions/janua,zsh/*/_janua,fish/*/janua.fish}
  [ "$(on debian stat --format '%a %U:%G' "$file")" = "640 root:janua" ]
  not on debian systemctl is-active janua
  not on debian systemctl is-enabled janua
  # Neither the installation nor systemd changes an owner below a directory of the service.
  on debian test ! -e /var/lib/janua/data
  [ "$(service_property debian StateDirectory)" = janua ]

  step "the service is ready when its start returns, and runs in its sandbox"
  on debian sed --in-place s/127.0.0.1:3000/0.0.0.0:3000/ "$file"
  on debian systemctl enable --now janua
  as_user ada "$url/auth/register"
  [ "$(on debian stat --format '%a %U' "$secrets")" = "600 janua" ]
  on debian janua backup /root/backup >/dev/null
  pid=$(service_property debian MainPID)
  on debian grep '^CapEff:.0*400$' "/proc/$pid/status"
  not on debian touch "/proc/$pid/root/etc/probe"

  step "systemd restarts a killed node"
  on debian systemctl kill --signal KILL janua
  eventually as_user ada "$url/auth/login"
  [ "$(service_property debian NRestarts)" = 1 ]

  step "a command as root finds the configuration, and keeps the owner of the data"
  on debian systemctl stop janua
  [ "$(service_property debian Result)" = success ]
  on debian janua operator-token reset | grep --count jop_
  [ -z "$(on debian find /var/lib/janua -not -user janua)" ]
  on debian systemctl start janua

  step "with an invalid file, a reload and an upgrade leave the node running"
  REVISION=2 "$packaging/debian/build" "$program" --output "$work/srv/upgrade.deb" --fast
  pid=$(service_property debian MainPID)
  echo 'unknown = 1' | append debian "$file"
  not on debian systemctl reload janua
  on debian dpkg --install /srv/upgrade.deb 2>&1 | grep 'was not restarted'
  [ "$(service_property debian MainPID)" = "$pid" ]

  step "an upgrade restarts the node, and keeps the changed file"
  on debian sed --in-place /^unknown/d "$file"
  on debian dpkg --install /srv/upgrade.deb 2>&1 | not grep 'was not restarted'
  [ "$(service_property debian MainPID)" != "$pid" ]
  as_user ada "$url/auth/login"

  step "a removal stops the node, and keeps its data"
  on debian dpkg --remove janua
  on debian test ! -e /usr/bin/janua
  not on debian systemctl is-active janua
  on debian dpkg --install /srv/upgrade.deb
  on debian systemctl start janua
  as_user ada "$url/auth/login"

  step "the journal contains no key and no setup link"
  on debian grep --count adl_ "$secrets"
  has_no_secret "$work/debian-journal.log"

  step "purge"
  purge debian
  lose debian
}

purge() {
  local path
  on "$1" dpkg --purge janua
  for path in /etc/janua /var/lib/janua /etc/systemd/system/janua.service.d; do on "$1" test ! -e "$path"; done
}
