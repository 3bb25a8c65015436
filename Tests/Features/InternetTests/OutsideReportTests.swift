import ControlAPI
import HomeRecords
import OperatorTools
import Testing

@testable import Internet

struct OutsideReportTests {
    private static let (ipv4, ipv6) = ("203.0.113.7", "2001:db8::250")

    /// A home that is well, behind a router, and probed by the home `parents`.
    private static func facts(_ change: (inout OutsideFacts) -> Void) -> OutsideFacts {
        var facts = OutsideFacts(name: "example.org", localHTTP: .init("192.168.1.250", port: 80, .serving))
        facts.localHTTPS = .init("192.168.1.250", port: 8443, .serving)
        (facts.ipv4, facts.records, facts.otherHomes, facts.expectsHTTPS) = (ipv4, [ipv4], ["parents"], true)
        facts.router = .init(source: "the router", address: ipv4)
        facts.observations = [.init(source: "stun", address: ipv4), .init(source: "the router", address: ipv4)]
        facts.probes = probes(.serving, .serving)
        change(&facts)
        return facts
    }

    private static func probes(
        _ http: ProbeResult, _ https: ProbeResult, at address: String = ipv4, by prober: String? = "parents"
    ) -> [OutsideFacts.Probe] {
        [.init(address, port: 80, http, prober: prober), .init(address, port: 443, https, prober: prober)]
    }

    /// Expects the verdict, the marks and subjects of all findings that aren't good, and some words in the text.
    private func expect(
        _ verdict: OutsideReport.Verdict, _ faults: [String], saying words: String,
        sourceLocation: SourceLocation = #_sourceLocation, _ change: (inout OutsideFacts) -> Void
    ) {
        let report = OutsideReport(Self.facts(change))
        let found = report.findings.filter { $0.severity != .good }.map { "\($0.severity.symbol) \($0.subject)" }
        let text = report.findings.map { "\($0.message) \($0.advice ?? "")" }.joined(separator: "\n")
        #expect(report.verdict == verdict && found == faults, "\(text)", sourceLocation: sourceLocation)
        #expect(text.contains(words), "\(text)", sourceLocation: sourceLocation)
    }

    @Test("a home that another one reaches passes every step, in the order of a visitor's request")
    func well() {
        let report = OutsideReport(Self.facts { _ in })
        let steps = ["site", "public address", "NAT", "name", "port 80", "port 443", "certificate", "IPv6"]
        #expect(report.findings.map(\.subject) == steps && report.findings.allSatisfy { $0.severity == .good })
        #expect(report.exitStatus == 0)
    }

    @Test("a site that isn't served locally, and an address that isn't known, are named first")
    func basics() {
        expect(.unreachable, ["✗ site"], saying: "can't serve") { $0.localHTTP.result = .notServing }
        expect(.unreachable, ["✗ site"], saying: "still copying") {
            ($0.localHTTP.result, $0.awaitsFirstCopy) = (.notServing, true)
        }
        expect(.unreachable, ["✗ public address", "! name"], saying: "stun says 203.0.113.7") {
            ($0.name, $0.records, $0.ipv4, $0.observations) = (nil, nil, nil, [$0.observations[0]])
        }
    }

    @Test(
        "a router without the public address explains closed ports",
        arguments: [
            ("100.64.0.2", "provider's CGNAT, and shares"), ("192.168.0.2", "private address"),
            ("198.51.100.1", "VPN"), (nil, "no public address"),
        ] as [(String?, String)])
    func secondNAT(address: String?, words: String) {
        expect(.unreachable, ["✗ NAT"], saying: words) {
            $0.router?.address = address
            $0.probes = Self.probes(.timedOut, .timedOut)
        }
        expect(.reachable, [], saying: "parents\" reaches") { $0.router?.address = address }
    }

    @Test("a name that points elsewhere, nowhere or into a private network gets the right record")
    func wrongName() {
        expect(.unreachable, ["✗ name"], saying: "Set its A record to 203.0.113.7") {
            ($0.records, $0.foreignProbes) = (["198.51.100.1"], [.init("198.51.100.1", port: 80, .otherServer)])
        }
        expect(.unreachable, ["✗ name"], saying: "Remove its AAAA record") {
            ($0.records, $0.foreignProbes) = ([Self.ipv4, Self.ipv6], [.init(Self.ipv6, port: 443, .timedOut)])
        }
        expect(.unreachable, ["✗ name"], saying: "has no address") { $0.records = [] }
        expect(.unreachable, ["✗ name"], saying: "private network") { $0.records = ["10.0.0.1"] }
        expect(.unknown, ["! name"], saying: "your own name server") { $0.records = ["192.168.1.250"] }
    }

    @Test("behind a CDN or tunnel, CGNAT and closed ports don't matter")
    func proxy() {
        func behindProxy(_ facts: inout OutsideFacts, _ result: ProbeResult) {
            (facts.records, facts.foreignProbes) = (["198.51.100.1"], [.init("198.51.100.1", port: 443, result)])
            facts.router?.address = nil
            facts.probes = Self.probes(.timedOut, .timedOut)
        }
        expect(.reachable, [], saying: "CDN, proxy or tunnel") { behindProxy(&$0, .serving) }
        expect(.unreachable, ["✗ name"], saying: "connectors") {
            behindProxy(&$0, .otherServer)
            $0.hasTunnel = true
        }
    }

    @Test(
        "while the name points to a linked home, the result is whether this one could take over",
        arguments: [
            (.serving, 0, "and this home could take over"), (.refused, 1, "but this home could not take over"),
            (.notProbed, 3, "isn't known whether this home could"),
        ] as [(ProbeResult, Int32, String)])
    func standby(result: ProbeResult, exitStatus: Int32, words: String) {
        let facts = Self.facts {
            ($0.records, $0.foreignProbes) = (["198.51.100.1"], [.init("198.51.100.1", port: 443, .otherCluster)])
            ($0.foreignProbes[0].linkedHome, $0.probes) = ("parents", Self.probes(result, result))
        }
        let report = OutsideReport(facts)
        let text = report.text(terminal: TerminalInfo(width: 100, hasColour: false)).split(
            whereSeparator: \.isWhitespace
        ).joined(separator: " ")
        #expect(report.isStandby && report.exitStatus == exitStatus && text.contains(words), "\(text)")
    }

    @Test("a closed port is a problem if visitors need it")
    func closedPorts() {
        expect(.unreachable, ["✗ port 443"], saying: "forward TCP port 443 to port 8443 of 192.168.1.250") {
            $0.probes = Self.probes(.serving, .serving, by: nil) + Self.probes(.serving, .timedOut)
        }
        expect(.reachable, ["! port 80"], saying: "router's own page") {
            $0.probes = Self.probes(.otherServer, .serving)
        }
        expect(.unreachable, ["✗ port 80", "✗ port 443"], saying: "firewall") {
            ($0.isOnInterface, $0.probes) = (true, Self.probes(.refused, .refused))
        }
        expect(.reachable, [], saying: "vps\" reaches") {
            $0.probes = Self.probes(.timedOut, .timedOut) + Self.probes(.serving, .serving, by: "vps")
        }
    }

    @Test("without another home, a failure from inside proves nothing")
    func alone() {
        expect(.unknown, ["! NAT", "! port 80", "! port 443"], saying: "There is no other home") {
            ($0.otherHomes, $0.router, $0.probes) = ([], nil, Self.probes(.refused, .otherServer, by: nil))
        }
        expect(.unknown, ["! port 80", "! port 443"], saying: "homes couldn't try it") {
            $0.probes = Self.probes(.notProbed, .notProbed)
        }
        expect(.reachable, [], saying: "whether your provider blocks it") {
            $0.probes = Self.probes(.serving, .serving, by: nil)
        }
    }

    @Test("an untrusted certificate is a problem only if the settings ask for a trusted one")
    func certificate() {
        expect(.unreachable, ["✗ certificate"], saying: "`bramble certificate`") {
            $0.localHTTPS?.result = .untrustedCertificate
        }
        expect(.reachable, ["! certificate"], saying: "https.names example.org") {
            $0.localHTTPS?.result = .untrustedCertificate
            $0.expectsHTTPS = false
        }
    }

    @Test("blocked IPv6 is a problem if the name has that address", arguments: [true, false])
    func blockedIPv6(hasRecord: Bool) {
        expect(hasRecord ? .unreachable : .reachable, [hasRecord ? "✗ IPv6" : "! IPv6"], saying: "it is blocked") {
            ($0.ipv6, $0.records) = (Self.ipv6, [Self.ipv4] + (hasRecord ? [Self.ipv6] : []))
            $0.probes += Self.probes(.timedOut, .timedOut, at: Self.ipv6)
        }
    }
}
