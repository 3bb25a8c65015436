# shellcheck shell=sh
# What the scripts for updates share. A slot is complete if its folder on the boot partition has the file `system`, which
# image/card/boot describes.
# shellcheck source=overlays/rootfs/usr/lib/bramble/boot-config.sh
. /usr/lib/bramble/boot-config.sh
export LC_ALL=C
runtime=/run/bramble-update
mkdir -p $runtime
running=$(running_slot)
# shellcheck disable=SC2034
other=$(other_than "$running")

# field FOLDER KEY: a value of the folder's `system`. Fails if there is none.
field() { sed -n "s/^$2=//p" "$1/system" 2>/dev/null | grep -m 1 .; }

# Whether this system has selected the other slot, and is about to restart.
is_leaving() { [ -e $runtime/leaving ]; }

is_trial() {
    default=$(letter default) && ! is_leaving && { [ "$default" != "$running" ] || [ "$(letter trial)" = "$running" ]; }
}

# refuse REASON: ends a script that RAUC may have called. RAUC doesn't pass on its output, so `update` reads the file.
refuse() {
    printf '%s\n' "$1" | tee $runtime/refusal >&2
    exit 1
}

# A write barrier for the boot partition. On FAT, syncfs leaves the data in the card's cache, and only fsync flushes that.
flush_boot() { sync --file-system "$boot" && sync "$boot/config.txt"; }

# writing COMMAND...: runs COMMAND with the boot partition writable. `set -e` has no effect in COMMAND.
writing() (
    flock 8
    mount -o remount,rw "$boot" || exit 1
    status=0
    # The dirty bit must be on the card before the first change, and stay until after the last.
    { flush_boot && "$@"; } || status=$?
    flush_boot || status=1
    mount -o remount,ro "$boot" || true
    exit $status
) 8>$runtime/boot.lock
