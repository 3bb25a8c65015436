# shellcheck shell=bash disable=SC2154,SC2164  # `helper` sets the variables, and -e.
# The helper's commands for the folders that follow their apps. Each is `folder COMMAND APP …`.
#   follow APP                      from now on, the app only runs while `fence` does
#   unfollow APP                    it runs with this node's own state folder again
#   reserve APP BYTES               makes or enlarges the volume, and sets the folder's size limit
#   list APP                        prints "local [BYTES]", "free BYTES TOTAL", "live EPOCH BYTES", "lineage ID", "snapshot ID" and "kept ID"
#   open APP EPOCH SOURCE BYTES     makes the live folder from a snapshot, from `local` or `empty`
#   start APP                       starts the fence and the app
#   snapshot APP ID [PREVIOUS]      takes a snapshot, unless nothing has changed since PREVIOUS
#   seal APP ID                     stops the app, and turns the live folder into a snapshot
#   send APP ID [PARENT]            prints a snapshot as a btrfs stream. The last line is padded to 512 bytes
#   receive APP ID [PARENT]         stores the stream that follows
#   keep APP ID [BASE]              sets a snapshot aside. One that is equal to BASE is deleted instead
#   drop APP VERSION [wait]         deletes a snapshot, kept-ID or `local`. With `wait`, its room is free afterwards
#   pack APP VERSION                prints a snapshot, kept-ID, `live` or `local` as a tar. The last line is padded to 512 bytes
#   stage APP [ID]                  makes a folder for `replace` from a snapshot, or from the tar that follows
#   replace APP ID BYTES            stops the app, keeps the live folder as kept-ID, and puts the staged one in its place
#   delete APP                      deletes the volume
#
# A volume is a btrfs in a preallocated file. It has the subvolumes live-EPOCH, staged, snapshots/ID and snapshots/kept-ID. Each of
# these has the app's files in `data`, and in `lineage` the snapshots from which its owners have started.

# The engines' own btrfs-progs, so that an update of the system changes no format.
tool() {
    local root=$runtime/client.root
    local loaders=("$root"/usr/lib/*/ld-linux*)
    [ -x "$root/usr/sbin/mkfs.btrfs" ] || fail "these engines can't keep folders. Add those of this release"
    "${loaders[0]}" --library-path "${loaders[0]%/*}" "$root/$1" "${@:2}"
}
btrfs() { tool usr/bin/btrfs --quiet "$@"; }
property() { tool usr/bin/btrfs subvolume show --raw "$1" | sed -n "s/^[[:space:]]*$2:[[:space:]]*//p"; }

require_snapshot() { require "$1" '[0-9]{1,9}-[0-9]{1,18}-[0-9a-f]{4}-[0-9]{1,18}-[0-9]{1,18}(-final)?'; }
require_version() { require_snapshot "${1#kept-}"; }
require_size() { require "$1" '[1-9][0-9]{0,13}'; }
available() { df --block-size=1 --output=avail "$1" | tail -n 1 | tr -d ' '; }
drop_subvolume() { [ ! -e "$1" ] || btrfs subvolume delete "$1"; }
lock_folder() { exec 4>"$runtime/folder-$app.lock" && flock 4; }

enter_volume() {
    [ -e "$image" ] || fail "this Pi has no copy of it"
    [ -d "${volume%/*}" ] || install -d -m 700 "${volume%/*}"
    (
        flock 5
        ! mountpoint --quiet "$volume" || exit 0
        [ -e /dev/loop-control ] || modprobe loop
        # A discard would give the file's reserved space away.
        mount --mkdir -t btrfs -o loop,noatime,nodiscard,nodev,nosuid "$image" "$volume" 2>/dev/null ||
            fail "$image can't be mounted. If it is damaged, delete it, and this Pi gets a new copy"
        # A power cut may have left these.
        for path in "$volume"/packing-* "$volume/staged"; do drop_subvolume "$path"; done
    ) 5>"$runtime/mount-$app.lock"
    cd "$volume"
}

find_live() {
    local found=(live-*)
    live=${found[0]:-}
}

require_live() {
    enter_volume
    find_live
    [ "$live" ] || fail "it has just moved to another Pi"
}

# Runs a command in this node's own state folder, which the live folder may cover.
in_local() {
    # shellcheck disable=SC2016
    unshare --mount sh -c '! mountpoint --quiet "$0" || umount --lazy "$0"; cd "$0" && exec "$@"' "$state" "$@"
}

local_size() { { in_local du --summarize --block-size=1 --one-file-system . 2>/dev/null || true; } | cut -f 1; }

stop_app() {
    # systemd doesn't stop a unit that a backup has frozen.
    systemctl thaw "bramble-app@$app" 2>/dev/null || true
    # Both would wait for a daemon that is stopping, and that waits for this.
    for unit in app folder; do systemctl stop --job-mode=ignore-dependencies "bramble-$unit@$app"; done
}

# A received stream can have links in their place, which root must not follow.
require_layout() { [[ -d $1/data && ! -L $1/data && -f $1/lineage && ! -L $1/lineage && ! -L $1 ]] || fail "the snapshot is malformed"; }

start_app() {
    # run-apps writes this file for each app that is to run.
    [ ! -e "/run/bramble-apps/$app.env" ] || systemctl start --no-block "bramble-app@$app"
}

folder_follow() {
    [ -e "$marker" ] || touch "$marker"
    sync "$folders"
    [ -e "$runtime/$app.leased" ] || stop_app
}

folder_unfollow() {
    lock_folder
    stop_app
    rm -f "$marker"
    sync "$folders"
    start_app
}

folder_reserve() {
    require_size "$1"
    lock_folder
    # Snapshots need room for all that the app can change.
    local size=$((2 * $1 + (128 << 20))) current=0 free
    [ ! -e "$image" ] || current=$(stat --format=%s "$image")
    rm -f "$image.new"
    free=$(($(available "$folders") - (256 << 20)))
    ((size - current <= free || size <= current)) ||
        fail "it needs $(((size - current - free) / 1000000 + 1)) MB more than the card has. Free some space, or lower the app's data_size"
    if [ "$current" = 0 ]; then
        (umask 077 && fallocate --length "$size" "$image.new")
        # Small blocks mean small writes. With mixed block groups, neither data nor metadata runs out alone.
        tool usr/sbin/mkfs.btrfs --quiet --nodiscard --mixed --sectorsize 4096 --data single --metadata single --features quota \
            "$image.new" >/dev/null
        sync "$image.new"
        mv "$image.new" "$image"
    elif ((size > current)); then
        fallocate --length "$size" "$image"
    fi
    sync "$image" "$folders"
    enter_volume
    find_live
    mkdir -p snapshots
    if (($(df --block-size=1 --output=size . | tail -n 1) < size - (16 << 20))); then
        losetup --set-capacity "$(findmnt --noheadings --output SOURCE --mountpoint "$volume")"
        btrfs filesystem resize max .
    fi
    [ -z "$live" ] || btrfs qgroup limit "$1" "$live"
}

folder_list() {
    local path name
    [ ! -e "$image" ] || enter_volume
    if [ -d "$state" ] && [ "$(in_local find . -xdev -type f -print -quit 2>/dev/null)" ]; then
        # The size only matters before the first snapshot.
        echo "local $(compgen -G "$volume/snapshots/[0-9]*" >/dev/null || local_size)"
    fi
    [ -e "$image" ] || return 0
    find_live
    echo "free $(available .) $(stat --format=%s "$image")"
    if [ "$live" ]; then
        echo "live ${live#live-} $(property "$live" 'Usage referenced')"
        tail -n 200 "$live/lineage" | sed 's/^/lineage /'
    fi
    for path in snapshots/*; do
        name=${path##*/}
        [ -e "receiving-$name" ] || if [[ $name = kept-* ]]; then echo "kept ${name#kept-}"; else echo "snapshot $name"; fi
    done
}

# stage_empty: makes the subvolume `staged`. systemd and `prepare-state` give a folder of the user nobody to the app.
stage_empty() {
    drop_subvolume staged
    btrfs subvolume create staged
    install -d -o 65534 -g 65534 staged/data
    touch staged/lineage
}

stage_snapshot() {
    require_snapshot "$1"
    require_layout "snapshots/$1"
    drop_subvolume staged
    btrfs subvolume snapshot "snapshots/$1" staged
    btrfs qgroup limit none staged
}

# activate NAME BYTES
activate() {
    sync --file-system .
    btrfs qgroup limit "$2" staged
    mv --no-target-directory staged "$1"
    sync --file-system .
}

folder_open() {
    require_snapshot "$1-0-0"
    require_size "$3"
    lock_folder
    enter_volume
    case $2 in
        empty) stage_empty ;;
        local)
            stop_app
            (($(local_size) < $3)) ||
                fail "this Pi's folder is larger than the app's data_size. Raise that"
            stage_empty
            cp --archive --one-file-system --no-target-directory "$state" staged/data
            ;;
        *)
            stage_snapshot "$2"
            { tail -n 199 "snapshots/$2/lineage" && echo "$2"; } >staged/lineage
            ;;
    esac
    activate "live-$1" "$3"
}

folder_start() {
    lock_folder
    require_live
    systemctl start "bramble-folder@$app" 2>/dev/null || fail "its lease has ended, or its folder can't be mounted"
    start_app
}

folder_snapshot() {
    require_snapshot "$1"
    lock_folder
    require_live
    if [ "$2" ]; then
        require_snapshot "$2"
        sync --file-system .
        [ "$(property "$live" Generation)" != "$(property "snapshots/$2" 'Gen at creation')" ] || return 0
    fi
    btrfs subvolume snapshot -r "$live" "snapshots/$1"
}

folder_seal() {
    require_snapshot "$1"
    lock_folder
    stop_app
    require_live
    btrfs subvolume snapshot -r "$live" "snapshots/$1"
    btrfs subvolume delete --commit-after "$live"
}

folder_send() {
    require_snapshot "$1"
    require_snapshot "${2:-$1}"
    enter_volume
    btrfs send ${2:+-p "snapshots/$2"} "snapshots/$1"
}

# btrfs marks a snapshot as received before its data is on the disk. So a file marks it as partial until then.
folder_receive() {
    local partial
    require_snapshot "$1"
    require_snapshot "${2:-$1}"
    lock_folder
    enter_volume
    for partial in receiving-*; do drop_subvolume "snapshots/${partial#receiving-}" && rm "$partial"; done
    [ ! -e "snapshots/$1" ] || fail "this Pi has that snapshot already"
    # A snapshot that this node has taken has the folder's limit of that time, and would pass it on.
    [ -z "$2" ] || btrfs qgroup limit none "0/$(property "snapshots/$2" 'Subvolume ID')" .
    touch "receiving-$1"
    btrfs receive -e --chroot snapshots || { drop_subvolume "snapshots/$1" && exit 1; }
    [[ $(property "snapshots/$1" Flags) = readonly ]] || fail "the snapshot is incomplete"
    sync --file-system .
    rm "receiving-$1"
    sync --file-system .
}

folder_keep() {
    require_snapshot "$1"
    require_snapshot "${2:-$1}"
    lock_folder
    enter_volume
    if [ "$2" ] && changes=$(btrfs send --no-data -p "snapshots/$2" "snapshots/$1" | tool usr/bin/btrfs receive --dump | wc -l) &&
        [ "$changes" = 1 ]; then
        drop_subvolume "snapshots/$1"
    else
        mv --no-target-directory "snapshots/$1" "snapshots/kept-$1"
    fi
}

folder_drop() {
    lock_folder
    if [ "$1" = local ]; then
        [ -e "$marker" ] || fail "the app uses that folder"
        in_local find . -xdev -mindepth 1 -delete
        return
    fi
    require_version "$1"
    enter_volume
    drop_subvolume "snapshots/$1"
    if [ "$2" ]; then btrfs filesystem sync . && btrfs subvolume sync . >/dev/null; fi
    btrfs qgroup clear-stale . >/dev/null 2>&1 || true
}

folder_pack() {
    local tar=(tar --create --format=gnu --one-file-system --numeric-owner --owner=0 --group=0 --warning=none .)
    if [ "$1" = local ]; then in_local "${tar[@]}"; return; fi
    if [ "$1" = live ]; then
        require_live
        btrfs subvolume snapshot -r "$live" "packing-$$"
        (cd "packing-$$/data" && "${tar[@]}") || { drop_subvolume "packing-$$" && exit 1; }
        drop_subvolume "packing-$$"
        return
    fi
    require_version "$1"
    enter_volume
    require_layout "snapshots/$1"
    cd "snapshots/$1/data"
    "${tar[@]}"
}

folder_stage() {
    lock_folder
    require_live
    if [ "$1" ]; then stage_snapshot "$1"; return; fi
    # Snapshots and the app go on meanwhile.
    stage_empty
    flock --unlock 4
    cd staged/data
    # As the user nobody, tar makes no device and no setuid file, and can't leave the folder.
    (umask 0 && exec setpriv --reuid=65534 --regid=65534 --clear-groups --no-new-privs \
        tar --extract --no-same-owner --no-same-permissions --warning=none) || { cd "$volume" && drop_subvolume staged && exit 1; }
    cat >/dev/null
    find . -type p -delete
}

folder_replace() {
    require_snapshot "$1"
    require_size "$2"
    lock_folder
    require_live
    sync --file-system .
    (($(property staged 'Usage referenced') < $2)) || { drop_subvolume staged && fail "it is larger than the app's data_size. Raise that"; }
    cp "$live/lineage" staged/lineage
    stop_app
    [ -z "$(find "$live/data" -type f -print -quit)" ] || btrfs subvolume snapshot -r "$live" "snapshots/kept-$1"
    drop_subvolume "$live"
    activate "$live" "$2"
}

folder_delete() {
    lock_folder
    systemctl stop "bramble-folder@$app"
    ! mountpoint --quiet "$volume" || umount --lazy "$volume"
    rm -f "$image" "$image.new"
    sync "$folders"
}

# folder COMMAND APP ARGUMENT...
folder() {
    require "$2" '[a-z0-9][a-z0-9-]{0,31}'
    app=$2 folders=$store/folders
    image=$folders/$app.btrfs marker=$folders/$app.follows volume=$runtime/volumes/$app state=/var/lib/private/bramble-app/$app
    [[ $1 =~ ^[a-z]+$ && $(type -t "folder_$1") = function ]] || fail "the request is unknown"
    mkdir -p "$folders"
    "folder_$1" "${3:-}" "${4:-}" "${5:-}"
}
