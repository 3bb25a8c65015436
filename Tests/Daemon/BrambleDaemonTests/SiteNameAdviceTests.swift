import FeatureKit
import Settings
import Testing
import Wire

@testable import BrambleDaemon

struct SiteNameAdviceTests {
    private func messages(_ name: String, certificate: [String] = [], resolves: Bool = false) throws -> [String] {
        let host = try #require(HostName(name))
        var configuration = Configuration(nodeName: "oak")
        configuration.https.names = certificate
        let names = VisitorNames(configuration: configuration, sites: [host], certified: certificate)
        return SiteNameAdvice(names: names, unresolved: resolves ? [] : [host]).messages(for: host)
    }

    @Test("a missing record and a missing certificate are named, and the fix keeps the other names")
    func missing() throws {
        let found = try messages("blog.example.org", certificate: ["example.org"])
        try #require(found.count == 2)
        #expect(found[0].hasPrefix("There is no DNS record for blog.example.org"))
        #expect(found[1].contains(#"config set https.names '["example.org", "blog.example.org"]'"#))
    }

    @Test("a name with a record and a certificate gets no advice", arguments: ["blog.example.org", "*.example.org"])
    func complete(_ certified: String) throws {
        #expect(try messages("blog.example.org", certificate: [certified], resolves: true).isEmpty)
    }

    @Test("a name that isn't looked up only gets a reminder, and a local one needs no certificate")
    func unchecked() throws {
        #expect(try messages("blog.example.org").map { $0.contains("hasn't checked") } == [true, false])
        #expect(try messages("blog.local").map { $0.contains("--outside") } == [false])
        #expect(try messages("bramble.local").isEmpty)
    }
}
