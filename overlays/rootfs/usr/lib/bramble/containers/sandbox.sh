# shellcheck shell=bash
# What root does for every container: IDs, file systems and crun. The unit must have its own mount namespace, which the kernel
# cleans up, and a RuntimeDirectory. Nothing here reads an image's files: only programs in a container do.
set -euo pipefail
export LC_ALL=C
umask 022

here=${BASH_SOURCE[0]%/*}
store=/var/lib/bramble-containers
shared=/run/bramble-containers/.shared
runtime=${RUNTIME_DIRECTORY:?}
# For the next container: the source, destination and mode of each bind mount.
binds=()
# Commands to put in front of crun.
wrapper=()

as_node() { setpriv --reuid bramble --regid bramble --clear-groups -- "$@"; }
is_image() { [[ $1 =~ ^[0-9a-f]{64}$ ]]; }
free_megabytes() { df --block-size=1M --output=avail "$store" | tail -n 1; }
bind() { binds+=("$1" "$2" "${3:-ro}"); }

# Sets `base`, the host's ID for root in the container. No other running container has the 131,072 IDs from there.
claim_ids() {
    # A card has no static device nodes that would load these.
    [ -e /dev/loop-control ] || modprobe loop
    [ -e /dev/net/tun ] || { modprobe tun && chmod 666 /dev/net/tun; }
    install -d -m 700 "$shared"
    install -d -m 755 "$store" "$store/images"
    for ((slot = 0; slot < 1024; slot++)); do
        exec 8>"$shared/slot-$slot"
        base=$((0x50000000 + slot * 0x20000))
        if flock --nonblock 8; then return; fi
    done
    return 1
}

# mount_scratch MEGABYTES: mounts an empty file system at $runtime/scratch. Its file is sparse and unlinked, so the kernel
# enforces the limits on size and files (one for each 8 KB), and frees the space after a kill or a power cut.
mount_scratch() {
    local file=$store/scratch-$slot status=0
    install -m 600 /dev/null "$file" && truncate --size="$1M" "$file" &&
        mkfs.ext4 -q -b 4096 -i 8192 -m 0 -O ^has_journal,^resize_inode,sparse_super2 -E lazy_itable_init=1,num_backup_sb=0 "$file" &&
        mount --mkdir -t ext4 -o loop,nodev,noatime,noinit_itable,nobarrier,discard "$file" "$runtime/scratch" || status=$?
    rm -f "$file"
    return $status
}

# mount_mapped SOURCE TARGET: files with the IDs that an image uses belong to those users in the container.
mount_mapped() {
    local options=(--mkdir --bind -o "nodev,X-mount.idmap=b:0:$base:65536") copy=$runtime/scratch/copy-${2##*/}
    mount "${options[@]}" "$1" "$2" && return
    # A card that can't be written has an overlay in memory, which few kernels can map. It forgets changes anyway.
    if [ -d /run/bramble-root/data/upper ]; then
        cp --archive "$1" "$copy" && mount "${options[@]}" "$copy" "$2"
    else
        [[ $1 != /var/lib/* ]] || echo "bramble: The file system of $1 can't map user IDs, which containers need. Put it on ext4, XFS or Btrfs."
        return 1
    fi
}

# mount_writable LOWER NAME: mounts LOWER at $runtime/NAME. Changes go to the scratch file system.
mount_writable() {
    local layer=$runtime/scratch/$2
    install -d -o "$base" -g "$base" "$layer/upper" "$layer/work"
    mount --mkdir -t overlay -o "nodev,lowerdir=$1,upperdir=$layer/upper,workdir=$layer/work" overlay "$runtime/$2"
}

# mount_image ID: mounts the image at $runtime/image, and writable at $runtime/root. The first use after a boot verifies it.
mount_image() {
    local folder=$store/images/$1
    [ -d "$folder" ] || return 1
    if [ ! -e "$shared/verified-$1" ] && ! (cd "$folder" && sha256sum --check --status sums); then
        # The daemon notices this, and has it packed again.
        rm -rf "$folder"
        return 1
    fi
    touch "$shared/verified-$1"
    mount --mkdir -t squashfs -o loop,ro,nodev "$folder/root.squashfs" "$runtime/squashfs" &&
        mount_mapped "$runtime/squashfs" "$runtime/image" && mount_writable "$runtime/image" root
}

# run_container ROOT PROCESS: runs a container with `binds` until its process ends. PROCESS is a file; see spec.jq.
run_container() {
    jq --from-file "$here/spec.jq" --slurpfile seccomp /usr/share/containers/seccomp.json --arg root "$1" --argjson base "$base" \
        --argjson offline "$((${#wrapper[@]} == 0))" "$2" --args "${binds[@]}" >"$runtime/config.json"
    exec "${wrapper[@]}" crun --root "$runtime/crun" --cgroup-manager=disabled run --no-new-keyring --bundle "$runtime" container 8>&-
}

# run_tool COMMAND...: runs a program of this system in a container that has only /usr and `binds`.
run_tool() (
    local root name
    root=$(mktemp -d "$runtime/tools.XXXXXX")
    mount -t tmpfs -o "size=8m,mode=755,uid=$base,gid=$base" tools "$root"
    install -d -o "$base" -g "$base" "$root/tmp"
    for name in bin sbin lib lib64; do ln -s "usr/$name" "$root/$name"; done
    for name in /usr /etc/alternatives /etc/ssl/certs; do bind "$name" "$name"; done
    jq --null-input '{args: $ARGS.positional, env: ["PATH=/usr/sbin:/usr/bin", "LANG=C.UTF-8"]}' --args -- "$@" >"$root.json"
    run_container "$root" "$root.json"
)
