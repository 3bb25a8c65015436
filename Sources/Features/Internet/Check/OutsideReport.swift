internal import ControlAPI
internal import HomeRecords
internal import OperatorTools
internal import Settings

/// The conclusions of `bramble check --outside`, in the order in which a visitor's request meets each part.
struct OutsideReport: Hashable, Sendable, Codable {
    /// The overall result.
    enum Verdict: String, Sendable, Codable, CaseIterable {
        /// A request to the public address or the name has arrived, and nothing is broken.
        case reachable
        /// Something keeps visitors out of this home.
        case unreachable
        /// Nothing is known to be broken, but no request has arrived either.
        case unknown
    }

    private enum CodingKeys: String, CodingKey {
        case name, ipv4, ipv6, findings, verdict, summary
        case isStandby = "is_standby"
    }

    /// The name that was checked; nil if only addresses were.
    let name: String?
    /// The home's public IPv4 address, if it is known.
    let ipv4: String?
    /// The home's public IPv6 address, if it has one.
    let ipv6: String?
    /// Whether visitors get the site from another home, so that the verdict says whether this one could take over.
    let isStandby: Bool
    /// The result of each step.
    let findings: [Finding]
    /// The overall result.
    let verdict: Verdict
    /// The overall result, as a clause.
    let summary: String

    /// Draws the conclusions from the daemon's facts.
    init(_ facts: OutsideFacts) {
        (name, ipv4, ipv6) = (facts.name, facts.ipv4, facts.ipv6)
        let names = NameDiagnosis(facts)
        let ports = PortDiagnosis(facts, route: names.route)
        var findings = [Self.site(facts)]
        if names.route == .proxy {
            findings += names.findings
        } else {
            findings += [Self.address(facts, isNeeded: names.route == .unknown), ports.nat].compactMap { $0 }
            findings += names.findings + ports.ipv4
            findings += [Self.certificate(facts, route: names.route), ports.ipv6].compactMap { $0 }
        }
        self.findings = findings
        isStandby = names.route == .linkedHome && !names.findings.contains { $0.severity == .problem }
        let hasArrived = isStandby ? ports.isReachable : names.isServedElsewhere || ports.hasArrived
        verdict = findings.contains { $0.severity == .problem } ? .unreachable : hasArrived ? .reachable : .unknown
        summary = Self.summary(of: verdict, for: facts.name ?? "the site", isStandby: isStandby)
    }

    /// The command's exit status.
    var exitStatus: Int32 {
        switch verdict {
        case .reachable: 0
        case .unreachable: 1
        case .unknown: 3
        }
    }

    private static func summary(of verdict: Verdict, for site: String, isStandby: Bool) -> String {
        let elsewhere = "visitors can reach \(site) in another home"
        return switch verdict {
        case .reachable where isStandby: "\(elsewhere), and this home could take over"
        case .unreachable where isStandby: "\(elsewhere), but this home could not take over"
        case .unknown where isStandby: "\(elsewhere), but it isn't known whether this home could take over"
        case .reachable: "visitors can reach \(site)"
        case .unreachable: "some or all visitors can't reach \(site)"
        case .unknown: "it isn't known whether visitors can reach \(site)"
        }
    }

    private static func site(_ facts: OutsideFacts) -> Finding {
        let probe = facts.localHTTP
        guard probe.result != .serving else { return .good("site", "it is served at \(probe.address)") }
        if facts.awaitsFirstCopy == true, probe.result == .notServing {
            return .problem(
                "site", "this home has joined others, and is still copying their sites",
                advice: "Wait for that. `bramble status` says if something holds it up.")
        }
        return .problem(
            "site", "even inside your network, \(probe.result.clause) at port \(probe.port) of \(probe.address)",
            advice: "Fix this first. `bramble status` says why.")
    }

    private static func address(_ facts: OutsideFacts, isNeeded: Bool) -> Finding {
        let subject = "public address"
        if let ipv4 = facts.ipv4 {
            let sources =
                facts.isFixed ? ["the settings"] : facts.observations.filter { $0.address == ipv4 }.map(\.source)
            return .good(subject, "\(ipv4), according to \(HumanFormat.list(sources))")
        }
        let answers = facts.observations.compactMap { entry in entry.address.map { "\(entry.source) says \($0)" } }
        let reason = answers.isEmpty ? "no server answers" : "no two sources agree on one: \(HumanFormat.list(answers))"
        return Finding(
            severity: isNeeded ? .problem : .warning, subject: subject,
            message: "the IPv4 address isn't known, because \(reason)",
            advice: "Check that this node can reach the Internet. Then check internet.stun_servers and "
                + "internet.echo_servers, or set internet.address.")
    }

    private static func certificate(_ facts: OutsideFacts, route: NameDiagnosis.Route) -> Finding? {
        guard let name = facts.name, let result = facts.localHTTPS?.result, facts.localHTTP.result.hasArrived else {
            return nil
        }
        if result.hasArrived { return .good("certificate", "it is valid for \(name)") }
        let isUntrusted = result == .untrustedCertificate
        return Finding(
            severity: facts.expectsHTTPS && route != .linkedHome ? .problem : .warning, subject: "certificate",
            message: isUntrusted
                ? "browsers don't trust it for \(name), and show a warning"
                : "HTTPS doesn't work inside your network: \(result.clause)",
            unaffected: "plain HTTP",
            advice: !isUntrusted
                ? "`bramble status` says why."
                : facts.expectsHTTPS
                    ? "`bramble certificate` shows its names, when it expires, and the last error."
                    : "Get one from Let's Encrypt with `bramble config set https.names \(name)`.")
    }
}

extension OutsideReport {
    /// Renders the findings and the verdict.
    func text(terminal: TerminalInfo) -> String {
        CheckReport(findings: findings).text(terminal: terminal, summary: TerminalText.escape(summary))
    }
}

extension ProbeResult {
    /// What happened, as a clause.
    var clause: String {
        switch self {
        case .serving: "the site answers"
        case .notServing: "a node answers that it can't serve"
        case .otherCluster: "another Bramble cluster answers"
        case .otherServer: "something else answers"
        case .refused: "the connection is refused"
        case .timedOut: "nothing answers"
        case .tlsFailed: "the TLS handshake fails"
        case .untrustedCertificate: "a server with an untrusted certificate answers"
        case .notProbed: "no request could be sent"
        }
    }
}
