internal import ControlAPI
internal import HomeRecords
internal import Settings
internal import Wire

/// Explains whether requests to the home's own public addresses arrive: NAT, port forwarding and the IPv6 firewall.
struct PortDiagnosis {
    private let facts: OutsideFacts
    /// Whether visitors depend on each family, now or after a failover. If not, a fault is only a warning.
    private let needsIPv4, needsIPv6: Bool

    init(_ facts: OutsideFacts, route: NameDiagnosis.Route) {
        self.facts = facts
        switch route {
        case .unknown: (needsIPv4, needsIPv6) = (true, false)
        case .direct(let ipv4, let ipv6): (needsIPv4, needsIPv6) = (ipv4, ipv6)
        case .proxy: (needsIPv4, needsIPv6) = (false, false)
        case .linkedHome:
            needsIPv4 = facts.records?.contains { IPAddress($0)?.isIPv4 == true } == true
            needsIPv6 = !needsIPv4
        }
    }

    private var ports: [UInt16] { facts.localHTTPS == nil ? [80] : [80, 443] }

    /// Whether a request has arrived at an address that visitors use.
    var hasArrived: Bool {
        // A name that only has a private address here says nothing about what visitors get.
        guard facts.name == nil || facts.records?.contains(where: { $0 == facts.ipv4 || $0 == facts.ipv6 }) == true
        else { return false }
        return isReachable
    }

    /// Whether a request has arrived at an address that visitors use, or would use after a failover.
    var isReachable: Bool { needsIPv4 && isOpen(facts.ipv4) || needsIPv6 && isOpen(facts.ipv6) }

    private func isOpen(_ address: String?) -> Bool { ports.contains { probe(address, $0)?.result.hasArrived == true } }

    /// The probe that counts: one from another home, best one that has arrived, and else this node's own.
    private func probe(_ address: String?, _ port: UInt16) -> OutsideFacts.Probe? {
        let sent = facts.probes.filter { $0.address == address && $0.port == port && $0.result != .notProbed }
        let remote = sent.filter { $0.prober != nil }
        return remote.first(where: \.result.hasArrived) ?? remote.first ?? sent.first
    }

    // MARK: NAT

    /// Why the router isn't where the public address ends; nil if it is, or doesn't tell.
    private var secondNAT: String? {
        guard let ipv4 = facts.ipv4, !facts.isOnInterface, let router = facts.router, router.address != ipv4 else {
            return nil
        }
        guard let address = router.address.flatMap({ IPAddress($0) }) else {
            return "your router has no public address: it is behind your provider's CGNAT, or behind another router"
        }
        if address.isCarrierGradeNAT {
            return "your router has \(address), so it is behind your provider's CGNAT, and shares \(ipv4) with others"
        }
        return address.isPublic
            ? "your router has \(address), but the Internet sees \(ipv4): there is CGNAT or a VPN in between"
            : "your router has the private address \(address): it is behind another router, or your provider's CGNAT"
    }

    var nat: Finding? {
        guard facts.ipv4 != nil else { return nil }
        if facts.isOnInterface { return .good("NAT", "there is none: this node has the public address") }
        if facts.router?.address == facts.ipv4 { return .good("NAT", "your router has the public address: no CGNAT") }
        // Ports can be forwarded through two routers.
        if isOpen(facts.ipv4) { return nil }
        guard let secondNAT else {
            return .warning(
                "NAT", "your router doesn't tell its address, so CGNAT can't be ruled out",
                advice: "Look for the Internet address on your router's page. If it isn't \(facts.ipv4 ?? ""), you "
                    + "are behind CGNAT or another router.")
        }
        return Finding(
            severity: needsIPv4 ? .problem : .warning, subject: "NAT", message: secondNAT,
            unaffected: "a tunnel, IPv6, and the link to a home that can be reached",
            advice: "If the other router is yours, forward the ports there, too. Otherwise no port forward can work: "
                + "use a tunnel (`bramble tunnel add`), or ask your provider for a public IPv4 address.")
    }

    // MARK: Ports

    var ipv4: [Finding] {
        guard let address = facts.ipv4, secondNAT == nil || isOpen(address) else { return [] }
        return ports.map { port in
            let (subject, probe) = ("port \(port)", probe(address, port))
            if let probe, probe.result.hasArrived {
                return .good(
                    subject,
                    probe.prober.map { "\"\($0)\" reaches this home at \(address)" }
                        ?? "your router forwards it. Only another home could tell whether your provider blocks it")
            }
            guard let probe, let prober = probe.prober else {
                let attempt = probe.map {
                    "From inside, \($0.result.clause), but many routers only forward from outside. "
                }
                return .warning(
                    subject, "it isn't known whether it is open. \(attempt ?? "")\(whyNoProbe)",
                    advice: tryByHand(address, port) + " If that fails: " + openAdvice(port))
            }
            let fault = facts.isOnInterface ? "is closed" : "isn't forwarded to this home"
            return Finding(
                severity: needsIPv4 && isEssential(port, at: address) ? .problem : .warning, subject: subject,
                message: "it \(fault): when \"\(prober)\" tries \(address), \(probe.result.clause)",
                advice: (probe.result == .otherServer && !facts.isOnInterface
                    ? "That may be your router's own page: move its remote access to another port. " : "")
                    + openAdvice(port))
        }
    }

    /// Whether visitors need this port, given the state of the other one.
    private func isEssential(_ port: UInt16, at address: String) -> Bool {
        guard isOpen(address) else { return true }
        return port == 443 ? facts.expectsHTTPS : !facts.expectsHTTPS
    }

    private var whyNoProbe: String {
        facts.otherHomes.isEmpty
            ? "There is no other home to try it from outside"
            : "Your other homes couldn't try it from outside"
    }

    private func tryByHand(_ host: String, _ port: UInt16) -> String {
        "Switch off the Wi-Fi on your phone, and open \(port == 80 ? "http" : "https")://\(host)/.bramble/health."
    }

    private func openAdvice(_ port: UInt16) -> String {
        let local = (port == 80 ? facts.localHTTP : facts.localHTTPS) ?? facts.localHTTP
        if facts.isOnInterface {
            return local.port == port
                ? "Allow TCP port \(port) in the firewall of this machine, and in that of its provider."
                : "Set \(port == 80 ? "http" : "https").port to \(port), or put a proxy there."
        }
        if facts.forwardsPorts {
            let own = facts.forwardingProblems.first { $0.contains("port \(port)") } ?? facts.forwardingProblems.first
            return own ?? "See what `bramble status` on the leader says about the router. If all is well there, your "
                + "provider may block the port."
        }
        let target = IPAddress(local.address)?.isHostOrLinkLocal == false ? local.address : "this node"
        return
            "In your router, forward TCP port \(port) to port \(local.port) of \(target). Or run `bramble config set "
            + "internet.forward_ports true`. Some providers block the port."
    }

    // MARK: IPv6

    var ipv6: Finding? {
        guard let address = facts.ipv6 else { return .good("IPv6", "this home has no public address, and needs none") }
        let probes = ports.compactMap { probe(address, $0) }
        let allow = "In your router's IPv6 firewall, allow TCP \(portList(ports)) for \(address)."
        guard let prober = probes.first?.prober else {
            guard needsIPv6 || facts.name == nil else { return .good("IPv6", "the name doesn't use \(address)") }
            return .warning(
                "IPv6", "it isn't known whether \(address) is blocked. \(whyNoProbe)",
                advice: tryByHand("[\(address)]", 80) + " If that fails: " + allow)
        }
        let blocked = probes.filter { !$0.result.hasArrived }
        guard let first = blocked.first else {
            return .good("IPv6", "\"\(prober)\" reaches this home at \(address)")
        }
        let isProblem = needsIPv6 && blocked.contains { isEssential($0.port, at: address) }
        return Finding(
            severity: isProblem ? .problem : .warning, subject: "IPv6",
            message:
                "it is blocked: when \"\(first.prober ?? prober)\" tries \(portList(blocked.map(\.port))) of "
                + "\(address), \(first.result.clause)",
            unaffected: isOpen(facts.ipv4) ? "IPv4" : nil,
            advice: allow
                + (needsIPv6 ? " Or remove the name's AAAA record." : " Until then, give no name that address."))
    }

    private func portList(_ ports: [UInt16]) -> String {
        (ports.count == 1 ? "port " : "ports ") + HumanFormat.list(ports.map { "\($0)" })
    }
}
