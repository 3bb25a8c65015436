# shellcheck shell=bash disable=SC2154
# A container's network; needs sandbox.sh. pasta carries its traffic as an unprivileged user. That user also owns the network
# namespace, so root in the container can't change the packet filter in it.
#
# The daemon describes the cluster in a file with these lines:
#   node NAME ADDRESS    a node, which containers know as NAME.internal
#   address ADDRESS      another address of the cluster
#   open PORT            a port at which containers may reach those addresses
#   closed PORT          a port that they may reach nowhere in the private networks

cluster_file=/var/lib/bramble/apps/cluster.network
# From the range for benchmarks (RFC 2544), which no LAN uses.
own_address=198.19.255.2 gateway=198.19.255.1 resolver=198.19.255.3
# The nodes may have more addresses there than the file names. So the dashboard's and the containers' ports are closed in all of it.
private='{ 10.0.0.0/8, 100.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16 }'

in_network() { nsenter --net="/proc/$holder/ns/net" "$@"; }

# apply_cluster: writes the hosts file and the packet filter. `own_name`, if set, is the container and not its node.
# With `copy_port`, the container reaches that port on the nodes, and only accepts connections from the nodes.
apply_cluster() {
    local kind first second octet='(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])' hosts='' nodes=$gateway copies='' addresses open='' closed=7380
    local address="^$octet(\.$octet){3}\$"
    addresses=$(ip -json -4 address | jq --raw-output '[.[].addr_info[].local | select(startswith("127.") | not)] + ["0.0.0.0"] | join(",")')
    while read -r kind first second; do
        if [[ $kind = node && $first =~ ^[a-z0-9-]{1,63}$ && $second =~ $address ]]; then
            addresses+=,$second nodes+=,$second
            [ "$first.internal" = "${own_name:-}" ] || hosts+="$second $first.internal"$'\n'
        elif [[ $kind = address && $first =~ $address ]]; then
            addresses+=,$first
        elif [[ $first =~ ^[1-9][0-9]{0,4}$ ]] && ((first < 65536)); then
            if [ "$kind" = open ]; then open+=,$first; else closed+=,$first; fi
        fi
    done < <(as_node head --bytes=64K "$cluster_file" 2>/dev/null)
    # In place, because it is a bind mount.
    printf '127.0.0.1 localhost\n%s %s\n%s' "$own_address" "${own_name:-bramble}" "$hosts" >"$runtime/hosts"
    [ -z "${copy_port:-}" ] || open+=,$copy_port copies="
    chain input {
        type filter hook input priority 0
        iif != lo ip saddr != { $nodes } tcp flags & (syn | ack) == syn reject with tcp reset
    }"
    # Only a SYN is checked, so that replies to the nodes need no connection tracking.
    in_network nft --file - <<RULES
flush ruleset
table inet bramble {$copies
    chain output {
        type filter hook output priority 0
        oif lo accept
        meta nfproto ipv6 reject
        tcp flags & (syn | ack) != syn accept
        ip daddr $private tcp dport { $closed } reject with tcp reset
        ip daddr { $addresses } tcp dport { 0$open } accept
        ip daddr { $addresses } reject
        ip daddr $private tcp dport 21000-21999 reject with tcp reset
        ip daddr { 169.254.0.0/16, 224.0.0.0/3 } reject
    }
}
RULES
}

# start_network FORWARD [OPTION...]: starts pasta in the background. FORWARD is `none`, or ADDRESS/PORT:PORT into the container.
# With `host_port`, the container reaches that port of the node at 127.0.0.1.
start_network() {
    local user=$((base + 65536)) as_user
    as_user=(setpriv --reuid="$user" --regid="$user" --clear-groups)
    "${as_user[@]}" unshare --map-root-user --net sleep infinity </dev/null >&2 8>&- &
    holder=$!
    until [ "$(<"/proc/$holder/comm")" = sleep ]; do kill -0 "$holder" && sleep 0.01 || return; done
    in_network sh -c 'echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start' || return
    # pasta accepts every connection, so from its start on, the daemon must look at the container's sockets instead.
    [ "$1" = none ] || echo "$holder ${1##*:}" >"$runtime/listener"
    # Without an address of its own, pasta would give the container the floating address.
    "${as_user[@]}" --inh-caps=+net_bind_service --ambient-caps=+net_bind_service pasta --foreground --quiet --config-net --ipv4-only \
        --address "$own_address" --netmask 29 --gateway "$gateway" --no-map-gw --dns-forward "$resolver" \
        "${@:2}" --tcp-ports "$1" --udp-ports none --tcp-ns "${host_port:-none}" --udp-ns none "$holder" </dev/null >&2 8>&- &
    pasta=$!
    until grep --quiet --perl-regexp '^\S+\t00000000\t' "/proc/$holder/net/route"; do kill -0 "$pasta" && sleep 0.02 || return; done
    # If the node has no route yet, pasta ignores --address.
    in_network ip address replace "$own_address/32" dev lo || return
    echo "nameserver $resolver" >"$runtime/resolv.conf"
    # shellcheck disable=SC2034
    wrapper=(nsenter "--net=/proc/$holder/ns/net")
    apply_cluster
}
