import Alerting
import ControlAPI
import FeatureKit
import HomeRecords
import Outside
import Settings
import Testing
import Wire

@testable import Visitors

struct VisitorCheckTests {
    private let address = SocketAddress(ip: .v4(0xCB00_7107), port: 443)

    private func visit(_ subject: LANVisit.Subject) -> LANVisit {
        let request = VisitRequest(address: address, host: HostName("www.example.org"), path: "/", isSecure: true)
        return LANVisit(subject: subject, request: request, node: NodeID(high: 0, low: 1), nodeName: "oak")
    }

    private func answer(_ status: Int, release: String? = nil, names: [String] = []) -> VisitRequest.Outcome {
        .answered(VisitorProbe.Answer(status: status, node: "oak"), release: release, certificateNames: names)
    }

    @Test("only server errors fail a visit")
    func statuses() {
        for status in [200, 206, 301, 401, 404, 416, 501] {
            #expect(visit(.app("shop")).condition(for: answer(status)) == nil)
        }
        #expect(visit(.app("shop")).condition(for: answer(502))?.title == "The app shop fails for visitors")
        #expect(visit(.server).condition(for: answer(503)) == nil)
    }

    @Test("a closed port or a foreign server is one condition for all sites and apps")
    func ports() {
        let outcomes: [VisitRequest.Outcome] = [.refused, .unreachable, .broken, .answered(.init(status: 200))]
        for outcome in outcomes {
            let condition = visit(.app("shop")).condition(for: outcome)
            #expect(condition?.code == .visitFailed && condition?.subject == "")
        }
    }

    @Test("the release and the certificate's name must fit")
    func releaseAndCertificate() {
        var site = visit(.site(nil))
        (site.releases, site.checksCertificate) = (["old", "new"], true)
        #expect(site.condition(for: answer(200, release: "old", names: ["*.Example.org"])) == nil)
        #expect(site.condition(for: answer(200, release: "other", names: ["www.example.org"])) != nil)
        #expect(site.condition(for: answer(200, release: "new", names: ["*.org", "example.org"])) != nil)
    }

    @Test("a slow app gets more time and fewer requests, and a site doesn't")
    func timing() {
        var (app, site) = (VisitTiming(for: .app("shop")), VisitTiming(for: .site(nil)))
        #expect(app.timeout == .seconds(25))
        app.record(answer(200), latency: .milliseconds(10))
        #expect(app.timeout == .seconds(8))
        app.record(.timedOut, latency: .seconds(8))
        #expect(app.timeout == .seconds(24))
        app.record(answer(200), latency: .seconds(12))
        #expect(app.pause == .seconds(48))
        app.record(answer(200), latency: .milliseconds(10))
        #expect(app.timeout == .seconds(25) && app.pause < .seconds(1))
        site.record(answer(200), latency: .seconds(7))
        #expect(site.timeout == .seconds(8) && site.pause == .zero)
    }

    @Test("a site's name alone asks for no request to the Internet, and for no certificate")
    func names() throws {
        let host = try #require(HostName("www.example.org"))
        var configuration = Configuration(nodeName: "oak")
        configuration.https.redirectsHTTP = true
        #expect(VisitorNames(configuration: configuration, sites: [host]).publicNames.isEmpty)
        #expect(!VisitorNames(configuration: configuration, sites: [host]).needsCertificate(host))
        configuration.https.names = ["*.example.org"]
        #expect(VisitorNames(configuration: configuration, sites: [host]).publicNames == [host])
    }

    @Test("silence at the home's own address is unknown, unless it has answered before or another home asks")
    func hairpin() {
        var evidence = PublicEvidence(route: .address(address, isOwn: true), isExpected: true)
        #expect(evidence.verdict == .unknown)
        evidence.hasArrivedBefore = true
        #expect(evidence.verdict.state == .down)
        evidence.remote = .serving
        #expect(evidence.verdict == .works)
        (evidence.hasArrived, evidence.remote) = (true, .timedOut)
        #expect(evidence.verdict.state == .down)
    }

    @Test("a name that leads elsewhere is down only if it should lead here")
    func foreignAddress() {
        func state(_ status: Int, isExpected: Bool = true, hasProxy: Bool = false) -> VisitorAddress.State {
            PublicEvidence(
                route: .address(address, isOwn: false), outcome: answer(status), isExpected: isExpected,
                hasProxy: hasProxy
            ).verdict.state
        }
        #expect(state(200) == .down)
        #expect(state(200, isExpected: false) == .unknown)
        #expect(state(403) == .unknown)
        #expect(state(404, hasProxy: true) == .unknown)
        #expect(state(530, isExpected: false, hasProxy: true) == .down)
        #expect(PublicEvidence(route: .nowhere).verdict == .unknown)
        #expect(PublicEvidence(route: .nowhere, isExpected: true).verdict.state == .down)
    }

    @Test("a parked domain's redirect is down if Bramble writes the record")
    func parkedDomain() {
        var evidence = PublicEvidence(route: .address(address, isOwn: false), outcome: answer(302))
        evidence.hasArrivedBefore = true
        #expect(evidence.verdict == .unknown)
        evidence.mustPointHome = true
        #expect(evidence.verdict.state == .down)
    }

    @Test("a home is offline only if the resolver and all others are silent")
    func offline() {
        #expect(OfflineJob.isOffline(resolverAnswers: false, servers: [false], hasLostPeer: false))
        #expect(OfflineJob.isOffline(resolverAnswers: false, servers: [], hasLostPeer: true))
        #expect(!OfflineJob.isOffline(resolverAnswers: true, servers: [false], hasLostPeer: true))
        #expect(!OfflineJob.isOffline(resolverAnswers: false, servers: [false, true], hasLostPeer: true))
        #expect(!OfflineJob.isOffline(resolverAnswers: false, servers: [], hasLostPeer: false))
    }

    @Test("a router's refusal to forward ports is advice")
    func forwarding() {
        #expect(
            ForwardingAdviceJob.advice((ports: [], problems: ["No."]), records: nil).map(\.code) == [.portForwarding])
    }

    @Test("only configured servers outside the LAN are asked")
    func servers() {
        #expect(OutsideServer.all(Configuration(nodeName: "oak"), homes: []).isEmpty)
        for local in ["", "http://192.168.1.2:8080/a", "https://nas.local/"] { #expect(OutsideServer(local) == nil) }
        #expect(OutsideServer("ssh://git@example.org:2222/a.git", defaultPort: 22)?.port == 2222)
        #expect(OutsideServer("203.0.113.7", defaultPort: 53)?.port == 53)
    }
}
