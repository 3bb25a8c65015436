# shellcheck shell=bash disable=SC2034
# What the scripts of this folder share.

here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
project=$(readlink -f "$here/../..")
dist=$project/.build/dist

say() { printf 'dist: %s\n' "$*"; }
fail() { printf 'dist: %s\n' "$*" >&2; exit 1; }
git() { command git -c safe.directory="$project" -C "$project" "$@"; }

# asset_name FILE: its name in a release. GitHub renames assets with a "~", and some servers read "+" as a space.
asset_name() { basename "$1" | tr '~+' '--'; }

# with_gpg COMMAND...: runs COMMAND with an empty keyring, so that the user's own is never read or changed.
with_gpg() (
  GNUPGHOME=$(mktemp -d)
  export GNUPGHOME
  trap 'gpgconf --kill gpg-agent; rm -rf "$GNUPGHOME"' EXIT
  "$@"
)
gpg() { command gpg --batch --quiet --armor --pinentry-mode loopback --passphrase '' "$@"; }
