# The network, and the servers at 10.0.0.1: a certificate authority, a bucket and Prometheus. Nothing reaches the internet.

# Creates the network namespace $1 with the address 10.0.0.$2.
create_network() {
  ip netns add "$1"
  # A replacement has the same hardware address, which its neighbours have cached.
  ip link add "$1" master bridge up type veth peer eth0 address "02:00:00:00:00:$2" netns "$1"
  ip -netns "$1" address add "10.0.0.$2/24" dev eth0
  ip -netns "$1" link set eth0 up
  ip -netns "$1" link set lo up
}

# Runs curl with the roots of both authorities. Each https URL leads to the machine 10.0.0.$at, by default 10.0.0.31.
request() {
  curl --silent --show-error --fail --max-time 30 --noproxy '*' --cacert "$work/roots.crt" \
    --connect-to ":443:10.0.0.${at:-31}:" --connect-to ":80:10.0.0.${at:-31}:" "$@"
}

password='Correct horse 9 battery!'
# Sends the email address and the password of the user $1 to the URL of a registration or a login.
as_user() { request --output /dev/null --json "{\"email\": \"$1@example.com\", \"password\": \"$password\"}" "$2"; }

# Writes $work/$1.crt and its key, for the name $2. Further arguments go to OpenSSL.
create_certificate() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 90 -subj "/CN=$2" \
    -out "$work/$1.crt" -keyout "$work/$1.key" "${@:3}" 2>>"$work/openssl.log"
}

# Writes such a certificate for a server, signed by the site's root.
issue_certificate() {
  create_certificate "$1" "$2" -CA "$work/corp-root.crt" -CAkey "$work/corp-root.key" \
    -addext "subjectAltName=DNS:$2" -addext basicConstraints=CA:false
}

# Starts Pebble at https://ca.corp.internal/dir. It validates every name at 10.0.0.31.
start_authority() {
  create_certificate corp-root 'Corp root'
  issue_certificate pebble ca.corp.internal
  cp "$work/corp-root.crt" "$work/srv"
  cp "$work/corp-root.crt" "$work/roots.crt"
  jq --null-input --arg work "$work" '{pebble: {
    listenAddress: "10.0.0.1:443", managementListenAddress: "127.0.0.1:15000", httpPort: 80, tlsPort: 443,
    certificate: "\($work)/pebble.crt", privateKey: "\($work)/pebble.key", keyAlgorithm: "ecdsa",
    profiles: {default: {validityPeriod: (90 * 86400)}}
  }}' >"$work/pebble.json"
  pebble-challtestsrv -http01= -https01= -tlsalpn01= -doh= -defaultIPv6= -defaultIPv4=10.0.0.31 \
    -dnsserver=127.0.0.1:8053 &>"$work/dns.log" &
  PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 \
    pebble -config="$work/pebble.json" -dnsserver=127.0.0.1:8053 &>"$work/pebble.log" &
  eventually request --insecure --output "$work/pebble-root.crt" https://127.0.0.1:15000/roots/0
  cat "$work/pebble-root.crt" >>"$work/roots.crt"
}

bucket_variables=(
  AWS_ACCESS_KEY_ID=EXAMPLE-KEY-ID AWS_SECRET_ACCESS_KEY=EXAMPLE-SECRET
  AWS_REGION=us-east-1 AWS_ENDPOINT_URL=http://s3.example.com:8333
)

# Starts SeaweedFS with s3://bucket.
start_bucket() {
  mkdir /run/bucket
  env --chdir /run/bucket "${bucket_variables[@]}" weed server -dir=. -ip=10.0.0.1 -s3 -s3.port.iceberg=0 \
    -s3.localSocket=s3.sock -filer.localSocket=filer.sock -master.peers=none -master.telemetry=false \
    -master.volumeSizeLimitMB=64 -volume.max=20 &>"$work/seaweedfs.log" &
  eventually request --no-fail http://10.0.0.1:8333
  eventually request --request POST http://10.0.0.1:8888/buckets/bucket/
}

bucket_has_backups() {
  request --header 'Accept: application/json' http://10.0.0.1:8888/buckets/bucket/janua/ |
    jq --exit-status --argjson count "$1" '[.Entries[].FullPath | select(endswith(".backup"))] | length == $count'
}

# Starts an empty Prometheus with the packaged alerts. The arguments are its targets.
start_prometheus() {
  jq --null-input --arg rules "$PWD/$packaging/monitoring/alerts.yml" '{
    global: {scrape_interval: "1s", evaluation_interval: "1s"}, rule_files: [$rules],
    scrape_configs: [{job_name: "janua", static_configs: [{targets: $ARGS.positional}]}]
  }' --args "$@" >"$work/prometheus.yml"
  rm -rf "$work/series"
  prometheus --config.file "$work/prometheus.yml" --storage.tsdb.path "$work/series" &>>"$work/prometheus.log" &
  prometheus_pid=$!
}

stop_prometheus() { kill "$prometheus_pid" && wait "$prometheus_pid"; }

# Prints the result of a query, and fails if it is empty.
query() {
  request --data-urlencode "query=$1" http://127.0.0.1:9090/api/v1/query |
    jq --exit-status --compact-output '.data.result | select(length > 0)'
}
