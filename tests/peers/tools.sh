# Installs each version of a tool once. Scripts source this file in the root of the checkout.
# Tools go to target/tools. If CI_CACHE names a directory, they go there, and the next clone reuses them.

tools=${CI_CACHE:-$PWD/target}/tools

# Links a path to a tool, after installing it if necessary:
#   link_tool LINK NAME COMMAND...
# NAME includes the version. The command receives the tool's directory as its last argument. The link is needed
# because environments of conda and Python contain their own path, so a copy would not work.
link_tool() {
  local link=$1 directory=$tools/$2
  # The marker is written last, so that an interrupted installation starts again.
  if [ ! -e "$directory.installed" ] || [ ! -d "$directory" ]; then
    echo "installing $2 into $tools" >&2
    rm -rf "$directory" "$directory.installed"
    mkdir -p "$tools"
    "${@:3}" "$directory" >&2 || return
    touch "$directory.installed"
  fi
  # Running tests may be using the link.
  [ "$(readlink "$link")" = "$directory" ] || { mkdir -p "$(dirname "$link")" && rm -rf "$link" && ln -s "$directory" "$link"; }
}

# The arguments are a package, its version and the directory.
conda_install() {
  command -v micromamba >/dev/null && micromamba create --yes --quiet --prefix "$3" --channel conda-forge "$1=$2"
}

# Takes the same arguments. conda-forge has built programs, and a build from source takes minutes.
cargo_install() {
  conda_install "$@" || cargo install --locked --debug --root "$3" "$1" --version "$2"
}

# Prints a short digest of the standard input, for a tool whose version is a file.
digest() { cksum | cut -d' ' -f1; }
