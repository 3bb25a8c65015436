# shellcheck shell=sh
# The three letters in config.txt that select a slot. All that depends on the Pi's firmware is here. The initramfs uses it, too.
#
#   default   the first os_prefix: the slot that starts
#   tryboot   the second, under [tryboot]: the slot that starts once after `reboot "0 tryboot"`
#   trial     in a comment: the slot that is or was on trial and isn't confirmed, or "-"
#
# Each change overwrites one byte in place, so a power cut leaves either the old letter or the new one.
boot=${boot:-/boot/firmware}

other_than() { if [ "$1" = a ]; then echo b; else echo a; fi; }

running_slot() { sed -n 's/.*rauc\.slot=\([ab]\).*/\1/p' /proc/cmdline; }

# locate NAME: prints the letter's offset and the letter. Fails if its line is missing.
locate() {
    LC_ALL=C awk -v wanted="$1" '
        { name = "" }
        /^os_prefix=[ab]\// { name = seen++ ? "tryboot" : "default" }
        /^# trial=[ab-]/ { name = "trial" }
        name == wanted { print offset + index($0, "="), substr($0, index($0, "=") + 1, 1); found = 1; exit }
        { offset += length($0) + 1 }
        END { exit !found }' "$boot/config.txt"
}

letter() { place=$(locate "$1") && echo "${place#* }"; }

# set_letter NAME LETTER: the partition must be writable.
set_letter() {
    place=$(locate "$1") || return 1
    [ "${place#* }" = "$2" ] ||
        printf %s "$2" | dd of="$boot/config.txt" bs=1 seek="${place% *}" conv=notrunc,fsync status=none
}
