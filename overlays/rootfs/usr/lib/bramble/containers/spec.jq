# Makes crun's config.json. The input is {args, env, cwd, user, hostname}, which may come from an image or a publisher, so it only
# says what runs inside. $ARGS.positional has the source, destination and mode of each bind mount, or `proc` as the source.

# Docker's defaults, without MKNOD. They only count in the container's user namespace, which doesn't own the network.
def capabilities: [
  "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "NET_BIND_SERVICE", "NET_RAW", "SETFCAP", "SETGID", "SETPCAP",
  "SETUID", "SYS_CHROOT" | "CAP_" + .
];

# Podman's profile allows these, for containers in containers.
def nesting: [
  "clone", "clone3", "unshare", "setns", "mount", "mount_setattr", "move_mount", "open_tree", "fsconfig", "fsmount", "fsopen", "fspick",
  "pivot_root", "umount", "umount2", "keyctl", "syslog", "reboot"
];

def seccomp: $seccomp[0] | {
  defaultAction, defaultErrnoRet,
  syscalls: [
    (.syscalls[]
      | select((.includes.caps // []) - capabilities == [] and (.excludes.caps // []) - capabilities == (.excludes.caps // []))
      | {names: (.names - nesting), action, args, errnoRet} | with_entries(select(.value != null))),
    # Without a CLONE_NEW… flag. clone3 gets ENOSYS, so libc falls back to this.
    {names: ["clone"], action: "SCMP_ACT_ALLOW", args: [{index: 0, value: 2114060288, valueTwo: 0, op: "SCMP_CMP_MASKED_EQ"}]}
  ]
};

def id: numbers | floor | select(. >= 0 and . < 65536);
def virtual($type; $destination; $options): {type: $type, source: $type, destination: $destination, options: (["nosuid"] + $options)};

[{containerID: 0, hostID: $base, size: 65536}] as $ids
| ((.user.uid | id) // 0) as $uid
| {
  ociVersion: "1.0.2",
  root: {path: $root},
  hostname: ((.hostname | strings) // "bramble"),
  process: {
    args: [.args[] | strings],
    env: [.env[] | strings],
    cwd: ((.cwd | strings) // "/"),
    user: {uid: $uid, gid: ((.user.gid | id) // 0), additionalGids: [.user.additionalGids[]? | id]},
    capabilities: ({bounding: capabilities} + if $uid == 0 then {effective: capabilities, permitted: capabilities} else {} end)
  },
  mounts: [
    virtual("proc"; "/proc"; ["nodev", "noexec"]),
    virtual("tmpfs"; "/dev"; ["mode=755", "size=1m"]),
    virtual("devpts"; "/dev/pts"; ["noexec", "newinstance", "ptmxmode=0666", "mode=0620"]),
    virtual("tmpfs"; "/dev/shm"; ["nodev", "mode=1777", "size=64m"]),
    ($ARGS.positional | range(0; length; 3) as $at | .[$at:$at + 3]
      | if .[0] == "proc" then virtual("proc"; .[1]; ["ro", "nodev", "noexec"])
        else {type: "bind", source: .[0], destination: .[1], options: ["bind", .[2]]} end)
  ],
  linux: {
    uidMappings: $ids,
    gidMappings: $ids,
    namespaces: ["user", "pid", "mount", "ipc", "uts", "cgroup", if $offline == 1 then "network" else empty end | {type: .}],
    maskedPaths: ["acpi", "kcore", "keys", "interrupts", "latency_stats", "sched_debug", "scsi", "timer_list" | "/proc/" + .],
    readonlyPaths: ["bus", "fs", "irq", "sys", "sysrq-trigger" | "/proc/" + .],
    seccomp: seccomp
  }
}
