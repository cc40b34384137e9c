# Machines: minimal Debian systems that systemd-nspawn boots, and an operator who types the commands of the documents.

# The first process of each running machine.
declare -A init_pids=()
cgroup=/sys/fs/cgroup/janua-packages-$SRANDOM

# Runs a command as root on the machine $1.
on() {
  timeout --foreground 300 nsenter --all --target "${init_pids[$1]}" \
    env --ignore-environment PATH=/usr/sbin:/usr/bin:/sbin:/bin "${@:2}"
}

# Appends standard input to the file $2 of the machine $1.
append() { on "$1" tee --append "$2" >/dev/null; }
service_property() { on "$1" systemctl show --value --property "$2" janua; }

# Boots a new machine $1 with the address 10.0.0.$2, and installs the package.
create_machine() {
  local disk=$work/$1 root=$work/$1/root
  # The alerts about disks must not depend on the disk of this machine.
  mount --mkdir --types tmpfs --options size=4g tmpfs "$disk"
  mkdir "$disk"/{upper,work,root}
  mount --types overlay --options "lowerdir=$debian,upperdir=$disk/upper,workdir=$disk/work" overlay "$root"
  printf '127.0.0.1 localhost %s\n10.0.0.1 ca.corp.internal s3.example.com\n' "$1" >"$root/etc/hosts"
  echo "$1" >"$root/etc/hostname"
  echo 'admin ALL=(ALL) NOPASSWD: ALL' >"$root/etc/sudoers.d/admin"
  useradd --root "$root" --create-home --shell /bin/bash admin
  if [ -n "$checkout$next_checkout" ]; then
    add_to_unit "$1" checkout ProtectHome=tmpfs "BindReadOnlyPaths=$checkout $next_checkout"
  fi
  create_network "$1" "$2"
  boot "$1"
  on "$1" apt-get install --yes /srv/janua.deb &>"$work/$1-install.log"
}

# Adds a drop-in named $2 with further lines to the service of the machine $1.
add_to_unit() {
  printf '%s\n' '[Service]' "${@:3}" |
    install -D --mode 644 /dev/stdin "$work/$1/root/usr/local/lib/systemd/system/janua.service.d/$2.conf"
}

# Each machine has the packages in /srv, and the same file server at /mnt/backups.
boot() {
  mkdir --parents "$cgroup/$1" "$work/file-server"
  (
    echo "$BASHPID" >"$cgroup/$1/cgroup.procs"
    exec systemd-nspawn --boot --register=no --keep-unit --machine "$1" --directory "$work/$1/root" \
      --network-namespace-path "/run/netns/$1" --resolv-conf=off --link-journal=no --console=read-only \
      --bind-ro "$work/srv:/srv" --bind "$work/file-server:/mnt/backups" \
      ${checkout:+--bind-ro "$checkout"} ${next_checkout:+--bind-ro "$next_checkout"}
  ) &>>"$work/$1-boot.log" &
  disown
  eventually pgrep --parent $! --exact systemd
  init_pids[$1]=$(pgrep --parent $! --exact systemd)
  eventually on "$1" systemctl is-active basic.target
  { on "$1" journalctl --follow --no-tail --boot --unit janua || true; } &>>"$work/$1-journal.log" &
}

# Cuts the power of machines.
power_off() {
  local name
  for name in "$@"; do
    kill -KILL "${init_pids[$name]}"
    unset "init_pids[$name]"
    eventually find "$cgroup/$name" -depth -type d -delete
  done
  ((${#init_pids[@]})) || rmdir "$cgroup"
}

# Destroys machines with their disks, and frees their addresses.
lose() {
  local name
  power_off "$@"
  for name in "$@"; do
    ip link delete "$name"
    umount --recursive "$work/$name"
  done
}

# Runs the command line $2 in a login shell of the operator.
enter() {
  echo "$1\$ ${2:0:200}" >&2
  on "$1" runuser --login admin --command "$2"
}

# Copies files into the operator's home directory.
bring() { install --mode 644 "${@:2}" "$work/$1/root/home/admin"; }

# Prints the first code block of the page docs/$1 that contains $2, with one line for each command.
documented() {
  awk -v RS='```' -v words="$2" 'NR % 2 == 0 && index($0, words) { printf "%s", $0; exit }' "docs/$1" |
    sed --null-data 's/\\\n *//g' | sed '1d; s/ \+# .*//' | grep . || fail "docs/$1 has no block with '$2'"
}

# Types such a block on the machine $1. The block goes to $work/$1.history, and its output to $work/output.
follow() {
  local block line
  block=$(documented "$2" "$3")
  echo "$block" >>"$work/$1.history"
  while read -r line; do enter "$1" "$line" </dev/null; done <<<"$block" | tee "$work/output"
}

# Checks that the operator has typed $2 commands on the machine $1.
expect_commands() {
  local count
  count=$(sed 's/&&\|;\||/\n/g' "$work/$1.history" | grep --count .)
  echo "commands on $1: $count"
  [ "$count" = "$2" ]
}

# Adds the lines of standard input to the section $2 of the node's file.
configure() {
  local file=/etc/janua/janua.toml
  on "$1" grep --quiet "^\[$2\]" "$file" || printf '\n[%s]\n' "$2" | append "$1" "$file"
  on "$1" sed --in-place "/^\[$2\]/r /dev/stdin" "$file"
}

restart() { follow "$1" systemd.md 'systemctl reload'; }
status_has() { { on "$1" janua cluster status || true; } | tee "$work/status.log" | grep "$2"; }
keep_recovery_key() { grep --only-matching 'jrk_\S*' "$work/output" >"$work/recovery.key"; }
