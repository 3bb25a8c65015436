# shellcheck shell=bash
# What the scripts of this folder share.

ARCH=arm64
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../cross/common.sh"
recipe=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
say() { printf 'image: %s\n' "$*"; }
fail() { printf 'image: %s\n' "$*" >&2; exit 1; }
work=$project/.build/card
root=$work/root
suite=trixie
# Where the kernel and the firmware come from.
base=${BASE:-debian}
case $base in
  debian) ;;
  raspios)
    RASPIOS=${RASPIOS:-http://archive.raspberrypi.com/debian} RASPIOS_KEYRING=${RASPIOS_KEYRING:-$recipe/raspios-key.asc}
    [[ $RASPIOS =~ ^[a-z]+://[^[:space:]]+$ ]] || fail "RASPIOS must be the URL of an apt archive, not '$RASPIOS'. Leave it out to use Raspberry Pi's"
    [ -f "$RASPIOS_KEYRING" ] && [ -r "$RASPIOS_KEYRING" ] || fail "can't read RASPIOS_KEYRING=$RASPIOS_KEYRING. Leave it out to use Raspberry Pi's key"
    ;;
  *) fail "BASE must be debian or raspios, not '$base'" ;;
esac
lists=("$recipe/packages" "$recipe/packages.$base")
# base_inputs: prints what the cached base depends on, besides the script `base`.
base_inputs() {
  cat "${lists[@]}"
  [ "$base" = debian ] || { echo "$RASPIOS"; cat "$RASPIOS_KEYRING" "$recipe/raspios-archive.sh"; }
}
# So that two builds of one commit differ in no time.
SOURCE_DATE_EPOCH=$(git -c safe.directory="$project" -C "$project" log -1 --format=%ct)
export SOURCE_DATE_EPOCH TZ=UTC LC_ALL=C.UTF-8

# inside COMMAND...: runs COMMAND in the root of the image, by emulation.
inside() { chroot "$root" /usr/bin/env -i PATH=/usr/sbin:/usr/bin HOME=/root LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive SOURCE_DATE_EPOCH="$SOURCE_DATE_EPOCH" "$@"; }
