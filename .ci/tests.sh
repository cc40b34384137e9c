# Runs the tests of `.ci/run` in three parts, and judges their failures. The caller provides `step`, and the directory $logs.

# Most of the time goes to the tests that start clusters or browsers.
slow='binary(cluster) | binary(safety) | binary(browser) | binary(journeys) | binary(sdk)'
max_seconds=3600
max_flaky=3
# An exit status of the runner.
no_tests_selected=4

# Runs one part, and adds its failed tests to $logs/failed. The arguments are its name, and those of the runner.
# It fails only if the runner has, because a failure without the name of a test can get no second chance.
run_part() {
  local log="$logs/part: $1" status=0
  step "$1" tests/run all --profile ci --no-tests=fail "${@:2}" | tee "$log" || status=$?
  local counts ran passed failed
  counts=$(sed -En 's/^ *Summary \[.*\] ([0-9]+) tests? run: ([0-9]+) passed.*/\1 \2/p' "$log" | tail -n 1)
  read -r ran passed <<<"$counts"
  if [ -z "$counts" ]; then
    echo "FAILED: the runner did not finish the $1" >>"$logs/notes"
    return 1
  fi
  echo "$passed" >>"$logs/passed"
  # The runner repeats its summary's failures as "FAIL [ 1.2s] (7/90) BINARY TEST".
  failed=$(sed -En '/^ *Summary \[/,$ s/^ *[A-Z+-]+( [A-Z0-9]+)? \[ *[0-9.]+s\] (\([^)]*\) )?([^ ]+ [^ ]+)$/\3/p' "$log")
  [ -z "$failed" ] || echo "$failed" >>"$logs/failed"
  [ "$(grep -c . <<<"$failed")" = $((ran - passed)) ] && { [ "$status" = 0 ] || [ -n "$failed" ]; }
}

run_tests() {
  : >"$logs/failed"
  : >"$logs/passed"
  : >"$logs/notes"
  # The commit selects the first half, so that successive commits cover both on a slow machine.
  local first=$((0x$(git rev-parse HEAD | cut -c1) % 2 + 1)) status=0 began=$SECONDS
  run_part "slow tests, half $first" -E "$slow" --partition "count:$first/2" || status=1
  local half_seconds=$((SECONDS - began))
  run_part "quick tests" -E "not ($slow)" || status=1

  local expected=$((SECONDS + half_seconds))
  if [ "$expected" -le "$max_seconds" ]; then
    run_part "slow tests, half $((3 - first))" -E "$slow" --partition "count:$((3 - first))/2" || status=1
  else
    echo "HALF OF THE SLOW TESTS DID NOT RUN: this machine would need about $((expected / 60)) minutes for all. To run them:" >>"$logs/notes"
    echo "  tests/run all -E '$slow' --partition count:$((3 - first))/2" >>"$logs/notes"
  fi
  return "$status"
}

# A test that failed beside others, and now passes twice alone, moves from $logs/failed to the notes.
# The profile `second-chance` in .config/nextest.toml selects the tests for which this is acceptable.
repeat_failed_tests() {
  local failed binary test
  mapfile -t failed <"$logs/failed"
  [ "${#failed[@]}" -le "$max_flaky" ] || return 0
  : >"$logs/failed"
  for test in "${failed[@]}"; do
    read -r binary test <<<"$test"
    local alone=(tests/run all --profile second-chance --no-tests=fail -E "binary_id(=$binary) & test(=$test)")
    local status=0
    step "$test, alone" "${alone[@]}" && step "$test, alone again" "${alone[@]}" || status=$?
    if [ "$status" = "$no_tests_selected" ]; then
      echo "NOT REPEATED: $binary $test is not in the profile second-chance" >>"$logs/notes"
    fi
    if [ "$status" = 0 ]; then
      echo 1 >>"$logs/passed"
      echo "FLAKY, find its cause: $binary $test failed once, and then passed twice alone" >>"$logs/notes"
    else
      echo "$binary $test" >>"$logs/failed"
    fi
  done
}

# Prints the first errors in the output of the failed tests, for readers who see only the end of the run.
print_reasons() {
  cat "$logs"/part:* | awk '
    /^ *[A-Z+-]+( [A-Z0-9]+)? \[.*\] / { left = $1 ~ /^(PASS|SLOW|LEAK)$/ ? 0 : 5 }
    left && (follows || /panicked at|Error[ :]|^ *(not ok|✖|error:)/) { sub(/^ +/, ""); print "  " substr($0, 1, 200); left-- }
    { follows = /panicked at/ }' | head -n 15 || true
}

# Fails if a test has failed.
print_summary() {
  cat "$logs"/part:* | grep -E '^ *Summary \[' | sed -E 's/, [0-9]+ skipped//' || true
  cat "$logs/notes"
  sed 's/^/FAILED: /' "$logs/failed"
  print_reasons
  echo "$(awk '{ sum += $1 } END { print sum + 0 }' "$logs/passed") passed, $(wc -l <"$logs/failed") failed"
  [ ! -s "$logs/failed" ]
}
