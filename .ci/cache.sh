# Keeps the compiled third-party crates in $CI_CACHE, outside the clone. They take most of a cold build, and rarely change.
#
# Invariant: the workspace's own crates are always compiled again. Cargo judges them by the age of their files,
# so a library of another commit could otherwise pass for this one.

crates=$CI_CACHE/crates
compiler=$(rustc --version --verbose | digest)
manifests=$(git ls-files -z Cargo.lock '*Cargo.toml' .cargo | xargs -0 cat | digest)

restore_crates() {
  if [ -d target/debug ]; then
    echo "using target/debug"
  elif [ -e "$crates/compiler-$compiler" ]; then
    # The copy keeps the times of the files, which Cargo compares.
    cp -a --reflink=auto "$crates/debug" target/debug.part && mv target/debug.part target/debug || rm -rf target/debug.part
    clean_crates_with_absolute_paths
  else
    echo "$CI_CACHE has no crates of this compiler, so all are built"
  fi
  cargo clean --workspace --locked --quiet
}

# A build script may write the path of its clone into the code that it generates, as that of utoipa-swagger-ui does.
# Cargo does not run it again in another clone, so the crate would stop compiling once the first clone is deleted.
clean_crates_with_absolute_paths() {
  local package
  for package in $(grep -rlF --include='*.rs' /target/debug/ target/debug/build | cut -d/ -f4 | sort -u); do
    cargo clean --package "$package" --locked --quiet
  done
}

save_crates() {
  [ -e "$crates/compiler-$compiler" ] && [ -e "$crates/manifests-$manifests" ] && return
  # An interrupted run must not leave half a cache.
  local new=$crates.part
  rm -rf "$new" && mkdir -p "$new" &&
    cp -a --reflink=auto target/debug "$new" &&
    # Cargo cleans another directory only if this file marks it as a cache (https://bford.info/cachedir/).
    echo 'Signature: 8a477f597d28d172789f06886806bc55' >"$new/CACHEDIR.TAG" &&
    cargo clean --workspace --locked --quiet --target-dir "$new" &&
    touch "$new/compiler-$compiler" "$new/manifests-$manifests" &&
    rm -rf "$crates" && mv "$new" "$crates" ||
    echo "the crates were NOT SAVED in $CI_CACHE, so the next run builds them again"
}
