# The image, the Compose file and the chart, as processes without a container engine; and the alerts.

check_containers() {
  check_compose_file
  check_chart
  check_monitoring
  check_sandbox
}

# Prints the arguments of an instruction in the last stage of the container file.
instruction() { tac "$packaging/Containerfile" | sed --quiet "/^FROM/q; s/^$1 //p"; }

# Creates the substitute of a container: a network namespace with the address 10.0.0.$2, and a read-only root with
# the program and its libraries. Its variables come from standard input, and its hosts from $work/hosts.
create_container() {
  local name=$1 root=$work/$1
  install -D "$program" "$root/usr/local/bin/janua"
  ldd "$program" | grep --only-matching '/[^ ]*' | xargs cp --parents --target-directory "$root"
  install -D --mode 644 "$work/hosts" "$root/etc/hosts"
  echo 'multi on' >"$root/etc/host.conf"
  install --directory --owner 65532 "$root"/{data,tmp,dev,proc}
  # The alerts about disks must not depend on the disk of this machine.
  mount --types tmpfs --options size=2g,uid=65532 tmpfs "$root/data"
  mknod --mode 666 "$root/dev/null" c 1 3
  mount --types proc proc "$root/proc"
  { instruction ENV && cat; } >"$root.env"
  [ -z "$checkout" ] || mount --mkdir --bind --read-only "$checkout" "$root$checkout"
  create_network "$name" "$2"
}

# Runs a command in a container. If the variable `trace` names a file, it receives the system calls.
in_container() {
  local variables
  mapfile -t variables <"$work/$1.env"
  ip netns exec "$1" ${trace:+strace --follow-forks --output "$trace"} \
    env --ignore-environment PATH=/usr/local/bin "${variables[@]}" \
    "$(command -v chroot)" --userspec "$(instruction USER)" "$work/$1" "${@:2}"
}

# Starts containers with the command in the JSON array $1, and creates their cluster.
start_cluster() {
  local command health name
  mapfile -t command < <(jq --raw-output '.[]' <<<"$(instruction ENTRYPOINT) $1")
  mapfile -t health < <(instruction 'HEALTHCHECK .* CMD' | jq --raw-output '.[]')
  trace=$work/$2.strace in_container "$2" "${command[@]}" &>"$work/$2.log" &
  for name in "${@:3}"; do in_container "$name" "${command[@]}" &>"$work/$name.log" & done
  eventually grep --quiet 'janua cluster init' "$work/$2.log"
  # A waiting node is not ready, but passes the liveness probe.
  not in_container "$2" "${health[@]}" &>/dev/null
  ip netns exec "$2" curl --silent --show-error --fail --output /dev/null http://127.0.0.1:3000/health/live
  in_container "$2" janua cluster init
  for name in "${@:2}"; do eventually in_container "$name" "${health[@]}"; done
}

kill_containers() { for name in "$@"; do ip netns pids "$name" | xargs kill -KILL; done; }
tolerates_a_failure() { in_container "$1" janua cluster status | grep 'healthy: tolerates 1 failure'; }

check_compose_file() {
  step "the commands and variables of the Compose file form a cluster"
  CLUSTER_SECRET=$(openssl rand -hex 32) KEY_SECRET=$(openssl rand -hex 32) \
    docker-compose --file "$packaging/compose.yaml" config --format json >"$work/compose.json"
  for n in 1 2 3; do echo "10.0.0.1$n node-$n"; done >"$work/hosts"
  for n in 1 2 3; do
    create_container "node-$n" "1$n" < <(
      jq --raw-output ".services[\"node-$n\"].environment | to_entries[] | .key + \"=\" + .value" "$work/compose.json"
    )
  done
  start_cluster "$(instruction CMD)" node-{1,2,3}
  eventually tolerates_a_failure node-1
  as_user ada http://10.0.0.12:3000/auth/register
  as_user ada http://10.0.0.13:3000/auth/login
  kill_containers node-{1,2,3}
}

# tests/long/chart has the other checks of the chart.
check_chart() {
  step "the commands and variables of the chart form a cluster"
  helm template janua "$packaging/chart" --set 'nodeSettings.http.trusted_proxies={10.0.8.0/24}' --show-only templates/stateful-set.yaml |
    kubectl patch --local --filename - --patch '{}' --output json | jq '.spec.template.spec.containers[0]' >"$work/pod.json"
  for n in 0 1 2; do echo "10.0.0.2$n janua-$n.janua-nodes janua-nodes"; done >"$work/hosts"
  local secret
  secret=$(openssl rand -hex 32)
  for n in 0 1 2; do
    create_container "janua-$n" "2$n" < <(jq --raw-output --arg pod "janua-$n" --arg secret "jop_$secret" '
      reduce .env[] as $variable ({}; . as $earlier | .[$variable.name] = ($variable
        | if .value then .value | gsub("\\$\\((?<name>\\w+)\\)"; $earlier[.name])
          elif .valueFrom.secretKeyRef then $secret else $pod end))
      | to_entries[] | .key + "=" + .value' "$work/pod.json")
  done
  start_cluster "$(jq .args "$work/pod.json")" janua-{0,1,2}
  eventually tolerates_a_failure janua-0
  jq --raw-output '.ports as $ports | (.livenessProbe, .readinessProbe).httpGet | .port as $name
    | "http://10.0.0.22:\($ports[] | select(.name == $name).containerPort)\(.path)"' "$work/pod.json" |
    xargs --max-args 1 curl --silent --show-error --fail --write-out '\n'
  has_no_secret "$work"/janua-?.log
}

# Uses the cluster of the chart.
check_monitoring() {
  step "each alert fires in a rule test"
  local rules=$PWD/$packaging/monitoring/alerts.yml expression
  promtool check rules "$rules"
  promtool test rules "$packaging/monitoring/alerts.test.yml"

  step "on a healthy cluster, each query of the dashboard has a result, and no alert is even pending"
  in_container janua-0 janua backup /tmp/backup >/dev/null
  start_prometheus 10.0.0.2{0,1,2}:3001
  as_user ada http://10.0.0.21:3000/auth/register
  as_user ada http://10.0.0.22:3000/auth/login
  eventually query 'count(count_over_time(janua_ready[1m]) > 20) == 3'
  jq --raw-output '.panels[].targets[].expr | gsub("\\$job"; "janua") | gsub("\\$__rate_interval"; "1m")' \
    "$packaging/monitoring/dashboard.json" | while read -r expression; do eventually query "$expression"; done
  eventually query 'absent_over_time(ALERTS[20s])'

  step "dead nodes raise alerts"
  kill_containers janua-2
  eventually query 'ALERTS{alertname="JanuaNodeDown"} and on () ALERTS{alertname="JanuaNodeUnreachable"}'
  kill_containers janua-1
  eventually query 'ALERTS{alertname="JanuaQuorumLost"}'
  kill_containers janua-0
  stop_prometheus
}

unit_setting() { sed -n "s/^$1=//p" "$packaging/debian/janua.service"; }

# Prints the system calls that names and groups of systemd stand for.
system_calls() {
  for name in "$@"; do
    # shellcheck disable=SC2046
    if [[ $name = @* ]]; then system_calls $(systemd-analyze syscall-filter "$name" | sed '1d; /#/d'); else echo "$name"; fi
  done | sort --unique
}

# Under systemd, a forbidden call only returns an error, which the program may ignore.
# shellcheck disable=SC2046
check_sandbox() {
  step "the unit permits all system calls and address families of these runs"
  # Each trace begins with chroot.
  for file in "$work"/*.strace; do sed '0,/execve("[^"]*\/janua"/d' "$file"; done >"$work/calls"
  comm -23 <(system_calls $(unit_setting SystemCallFilter | grep -v '~')) \
    <(system_calls $(unit_setting SystemCallFilter | sed -n 's/^~//p')) >"$work/permitted"
  unit_setting RestrictAddressFamilies | tr ' ' '\n' >>"$work/permitted"
  grep --only-matching --perl-regexp '^\d+ +\K\w+(?=\()|(?<=\()AF_\w+' "$work/calls" | sort --unique >"$work/used"
  xargs <"$work/used"
  not grep --invert-match --line-regexp --file "$work/permitted" "$work/used"
  # MemoryDenyWriteExecute
  not grep --extended-regexp 'PROT_WRITE\|PROT_EXEC|mprotect.*PROT_EXEC' "$work/calls"
}
