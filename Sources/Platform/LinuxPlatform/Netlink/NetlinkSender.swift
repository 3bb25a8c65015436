internal import Glibc

/// Identifies the process that probably made a network change, from the port ID of its netlink socket.
public enum NetlinkSender {
    /// How many parent processes to name: `ip` alone is unhelpful, but the DHCP client that ran it is the real cause.
    private static let maxAncestors = 3

    /// Describes the process behind a port ID, such as `ip (process 812, started by dhclient-script, dhclient)`; nil if
    /// unknown.
    ///
    /// The kernel uses the PID as the port ID of a process's first netlink socket (netlink(7)); further sockets get
    /// numbers above all PIDs. The result is only a hint: a process can choose its port ID and name, it may have
    /// exited, its PID may be reused, and procfs may be hidden. Reads only procfs, so it never waits for a disk.
    public static func describe(portID port: UInt32) -> String? {
        guard port > 1, port <= 1 << 22, port != UInt32(getpid()) else { return nil }
        guard let sender = processInfo(port) else { return "a process that has ended or is hidden (\(port))" }
        var parents: [String] = []
        var next = sender.parent
        while parents.count < maxAncestors, next > 1, let parent = processInfo(next) {
            parents.append(parent.name)
            next = parent.parent
        }
        let origin = parents.isEmpty ? "" : ", started by " + parents.joined(separator: ", ")
        return "\(sender.name) (process \(port)\(origin))"
    }

    /// The name and parent PID of a live process. The name is untrusted.
    static func processInfo(_ pid: UInt32) -> (name: String, parent: UInt32)? {
        guard let stat = try? PseudoFile.read("/proc/\(pid)/stat"), let open = stat.firstIndex(of: "("),
            let close = stat.lastIndex(of: ")"), open < close
        else { return nil }
        let fields = stat[stat.index(after: close)...].split(separator: " ")
        let name = stat[stat.index(after: open)..<close].unicodeScalars.map { scalar in
            scalar.isASCII && scalar.value > 32 && scalar.value < 127 ? Character(scalar) : "?"
        }
        return (String(name), fields.count > 1 ? UInt32(fields[1]) ?? 0 : 0)
    }
}
