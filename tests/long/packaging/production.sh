# An operator starts one machine with a bucket, loses it, restores it, and grows to three nodes.

check_production() {
  local page=operations/single-node.md url=https://id.example.com
  start_bucket
  check_first_machine
  check_lost_machine
  check_three_nodes
}

# Creates a machine on which Pebble replaces Let's Encrypt, so that the documented commands need no further flag.
create_public_machine() {
  create_machine "$@"
  add_to_unit "$1" pebble \
    'Environment=JANUA_ACME__DIRECTORY=https://ca.corp.internal/dir JANUA_ACME__CA_FILE=/srv/corp-root.crt'
  on "$1" systemctl daemon-reload
}

export_bucket_variables() { echo "export ${bucket_variables[*]}" | append "$1" /home/admin/.profile; }

check_first_machine() {
  step "HTTPS with backups in a bucket takes two commands"
  create_public_machine first 31
  export_bucket_variables first
  follow first "$page" 'janua init'
  keep_recovery_key
  eventually request --location http://id.example.com/ui/sign-in
  eventually bucket_has_backups 1
  expect_commands first 2
  request --output /dev/null "$url/console/"
  as_user ada "$url/auth/register"
  follow first "$page" 'backup --scheduled' >/dev/null
  grep 'id.example.com.*valid' "$work/output"
  bucket_has_backups 2
  not on first grep --recursive --fixed-strings "$(cat "$work/recovery.key")" /etc/janua /var/lib/janua /var/log

  step "Prometheus scrapes a private listener, and the public has no metrics"
  local path pid
  for path in metrics health/cluster; do
    [ "$(request --no-fail --output /dev/null --write-out '%{http_code}' "$url/$path")" = 404 ]
  done
  documented operations/monitoring.md metrics_listen | sed s/10.0.0.1/10.0.0.31/ | configure first http
  restart first
  start_prometheus 10.0.0.31:9464
  eventually query 'janua_ready == 1 and on () janua_backup_age_seconds and on () count_over_time(janua_ready[1m]) > 5'
  eventually query 'absent_over_time(ALERTS[5s])'
  stop_prometheus

  step "a reload reaches the node, although the machine has no /bin/kill"
  on first test ! -e /bin/kill
  pid=$(service_property first MainPID)
  on first systemctl reload janua
  eventually grep "\[$pid\].*cluster secrets reloaded" "$work/first-journal.log"
  [ "$(service_property first MainPID)" = "$pid" ]

  step "the node returns after a power failure"
  power_off first
  boot first
  eventually as_user ada "$url/auth/login"

  step "without its data, the node creates no empty cluster"
  on first systemctl stop janua
  on first rm -r /var/lib/janua/data
  not on first systemctl start janua
  eventually grep 'janua restore' "$work/first-journal.log"
  not as_user ada "$url/auth/register"

  step "a restore on the same machine needs no variables"
  on first rm /home/admin/.profile
  bring first "$work/recovery.key"
  follow first "$page" 'systemctl stop'
  as_user ada "$url/auth/login"
  has_no_secret "$work/first-journal.log"
  lose first
}

check_lost_machine() {
  step "from a new machine to the first login takes three commands"
  create_public_machine restored 31
  export_bucket_variables restored
  bring restored "$work/recovery.key"
  follow restored "$page" 'janua restore'
  not grep jrk_ "$work/output"
  as_user ada "$url/auth/login"
  expect_commands restored 3

  step "backups continue only after a fourth command"
  status_has restored 'janua cluster resume'
  not on restored janua backup --scheduled
  bucket_has_backups 2
  follow restored "$page" 'cluster resume'
  eventually bucket_has_backups 3
  expect_commands restored 4
}

# Lets other machines reach the node at 10.0.0.31.
open_cluster_port() {
  documented operations/cluster.md '[cluster]' | sed '1d; s/10.0.0.1/10.0.0.31/' | configure "$1" cluster
  restart "$1"
}

invitation() { enter "$1" "sudo $(documented operations/cluster.md 'cluster invite')"; }
enable_service() { enter "$1" 'sudo systemctl enable --now janua'; }

# Replaces the first node by the empty one on the machine $1.
replace_first_node() {
  follow "$1" systemd.md 'serve --replace' &>"$work/$1-replace.log" &
  eventually on "$1" janua health
  # Ctrl-C
  pkill -INT --ns "${init_pids[$1]}" --nslist pid --exact janua
  wait $!
  enable_service "$1"
  eventually status_has "$1" 'healthy: tolerates 1 failure'
  as_user grace "$url/auth/login"
}

check_three_nodes() {
  step "two machines join by standard input"
  open_cluster_port restored
  create_public_machine second 32
  invitation restored | enter second 'sudo janua init --join'
  enable_service second
  create_public_machine third 33
  invitation restored | enter third 'sudo janua init --join'
  enable_service third
  eventually status_has restored 'healthy: tolerates 1 failure'
  at=32 as_user grace "$url/auth/register"
  at=33 as_user ada "$url/auth/login"

  step "the first node completes its file as advised, loses its disk, and is replaced"
  status_has restored cluster.join
  configure restored cluster <<END
join = ["10.0.0.32:7000", "10.0.0.33:7000"]
secret = "$(on restored janua cluster secret)"
END
  restart restored
  not status_has restored cluster.join
  eventually status_has restored 'healthy: tolerates 1 failure'
  on restored systemctl stop janua
  on restored rm -r /var/lib/janua/data
  replace_first_node restored

  step "the first machine is lost with its files, and an invited one replaces it"
  lose restored
  at=32 eventually as_user ada "$url/auth/login"
  create_public_machine spare 31
  enter spare "sudo $(invitation second) --set node.name=node-1"
  replace_first_node spare
  on spare janua backup --scheduled
  lose spare second third
}
