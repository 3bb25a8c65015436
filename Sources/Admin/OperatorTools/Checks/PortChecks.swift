internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Wire

/// Checks that the daemon's ports are free.
enum PortChecks {
    /// The result of binding a port.
    enum BindResult: Hashable {
        case free
        /// Binding failed with this `errno`.
        case failed(Int32)
    }

    /// Checks the UDP port for gossip.
    static func checkGossip(_ port: UInt16, isDaemonRunning: Bool, outcome: BindResult) -> Finding {
        finding(
            "udp port \(port)", isDaemonRunning, outcome, unaffected: "the other nodes, and the site there",
            inUseAdvice:
                "`ss -ulpn sport = :\(port)` shows the program. Stop it, or change [cluster] port on every node.",
            bindErrorAdvice: "Set [cluster] port to 1024 or more on every node, or use sudo.")
    }

    /// Checks the TCP port for lifelines: idle connections whose closing tells peers at once that the daemon has died.
    /// A node works without them, so this is at most a warning.
    static func checkLifeline(_ port: UInt16, isDaemonRunning: Bool, outcome: BindResult) -> Finding {
        var finding = finding(
            "tcp port \(port)", isDaemonRunning, outcome,
            unaffected: "everything else, but the other nodes notice a little later if this node fails",
            inUseAdvice:
                "`ss -ltnp 'sport = :\(port)'` shows the program. Stop it, or change [cluster] port on every node.",
            bindErrorAdvice: "Set [cluster] port to 1024 or more on every node, or use sudo.")
        if finding.severity == .problem { finding.severity = .warning }
        return finding
    }

    /// Checks the TCP port from which peers download releases.
    static func checkReleasePort(_ port: UInt16, isDaemonRunning: Bool, outcome: BindResult) -> Finding {
        finding(
            "tcp port \(port)", isDaemonRunning, outcome,
            unaffected: "the site, but the other nodes can't get it from this one",
            inUseAdvice:
                "`ss -ltnp 'sport = :\(port)'` shows the program. Stop it, or change [cluster] port on every node.",
            bindErrorAdvice: "Set [cluster] port to 1024 or more on every node, or use sudo.")
    }

    /// Checks the HTTP port.
    static func checkHTTP(_ port: UInt16, isDaemonRunning: Bool, outcome: BindResult) -> Finding {
        finding(
            "http port \(port)", isDaemonRunning, outcome, unaffected: "the node is a member, but can't become leader",
            inUseAdvice: "`ss -tlpn sport = :\(port)` shows the program (often nginx or apache2). Stop it, or "
                + "change [http] port.",
            bindErrorAdvice: "Use sudo, give the service CAP_NET_BIND_SERVICE, or set [http] port to 1024 or more.")
    }

    /// Checks the HTTPS port. The site stays available over HTTP, so this is at most a warning.
    static func checkHTTPS(_ port: UInt16, isDaemonRunning: Bool, outcome: BindResult) -> Finding {
        var finding = finding(
            "https port \(port)", isDaemonRunning, outcome, unaffected: "the site over HTTP",
            inUseAdvice: "`ss -tlpn sport = :\(port)` shows the program. Stop it, or change [https] port.",
            bindErrorAdvice: "Use sudo, give the service CAP_NET_BIND_SERVICE, or set [https] port to 1024 or more.")
        if finding.severity == .problem { finding.severity = .warning }
        return finding
    }

    private static func finding(
        _ subject: String, _ isDaemonRunning: Bool, _ outcome: BindResult, unaffected: String, inUseAdvice: String,
        bindErrorAdvice: String
    ) -> Finding {
        switch outcome {
        case .free: .good(subject, "free")
        case .failed(EADDRINUSE) where isDaemonRunning: .good(subject, "in use by the running daemon")
        case .failed(EADDRINUSE):
            .problem(subject, "another program uses it", unaffected: unaffected, advice: inUseAdvice)
        case .failed(let code): bindFailure(subject, code, advice: bindErrorAdvice)
        }
    }

    private static func bindFailure(_ subject: String, _ code: Int32, advice: String) -> Finding {
        .problem(subject, "can't be opened: \(SystemError(operation: "", code: code).reason)", advice: advice)
    }

    /// Binds the port and releases it again. A floating address that is not on this machine can't be bound and counts
    /// as free.
    static func tryBind(_ port: UInt16, isUDP: Bool, addresses: [IPAddress] = []) -> BindResult {
        let candidates = addresses.isEmpty ? [.v4(0)] : addresses
        for address in candidates {
            let outcome = tryBind(address, port, isUDP: isUDP)
            if outcome != .free, outcome != .failed(EADDRNOTAVAIL) { return outcome }
        }
        return .free
    }

    private static func tryBind(_ ip: IPAddress, _ port: UInt16, isUDP: Bool) -> BindResult {
        let kind = Int32(isUDP ? SOCK_DGRAM.rawValue : SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        let descriptor = socket(ip.isIPv4 ? AF_INET : AF_INET6, kind, 0)
        guard descriptor >= 0 else { return .failed(errno) }
        defer { close(descriptor) }
        var enabled: Int32 = 1
        // Lingering connections of a server that has just stopped must not make the port look busy.
        if !isUDP { setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &enabled, socklen_t(MemoryLayout<Int32>.size)) }
        guard bindSocket(descriptor, ip, port) == 0 else { return .failed(errno) }
        guard isUDP || listen(descriptor, 1) == 0 else { return .failed(errno) }
        return .free
    }

    private static func bindSocket(_ descriptor: Int32, _ ip: IPAddress, _ port: UInt16) -> Int32 {
        switch ip {
        case .v4(let address):
            var socketAddress = sockaddr_in()
            socketAddress.sin_family = sa_family_t(AF_INET)
            socketAddress.sin_port = port.bigEndian
            socketAddress.sin_addr.s_addr = address.bigEndian
            return withUnsafePointer(to: &socketAddress) { pointer in
                pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
                }
            }
        case .v6:
            var socketAddress = sockaddr_in6()
            socketAddress.sin6_family = sa_family_t(AF_INET6)
            socketAddress.sin6_port = port.bigEndian
            withUnsafeMutableBytes(of: &socketAddress.sin6_addr) { $0.copyBytes(from: ip.bytes) }
            return withUnsafePointer(to: &socketAddress) { pointer in
                pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in6>.size))
                }
            }
        }
    }
}
