import ControlAPI
import OperatorTools
import Testing

@testable import DNS

struct DNSRendererTests {
    /// A report as the nodes store it. Every later version must read it.
    private static let stored = """
        {"homes":[{"addresses":[],"name":"home"},{"addresses":["192.0.2.7"],"name":"parents"}],"names":[\
        {"addresses":["192.0.2.7"],"home":"parents","name":"a.org","standby":["home"],"why":"home stopped answering"},\
        {"addresses":["192.0.2.7"],"home":"parents","name":"b.org","standby":[],"why":"it comes first"},\
        {"addresses":[],"name":"c.org","problem":"A CNAME.","standby":[],"why":"Bramble leaves it alone"}],\
        "provider":"rfc2136","warnings":["A CNAME.\\u001b[2J"]}
        """

    @Test("it says where each name points and why, and the status line groups the names")
    func rendering() throws {
        let report = try JSONCoding.decode(DNSReport.self, from: Self.stored.utf8)
        let renderer = DNSRenderer(report, terminal: TerminalInfo(width: 100, hasColour: false))
        let first =
            "a.org\n  points to  parents (192.0.2.7)\n  why        home stopped answering\n  standby    home\n\n"
        #expect(renderer.text.hasPrefix(first))
        #expect(renderer.text.contains("home (address unknown), then parents (192.0.2.7)"))
        #expect(renderer.text.contains("! A CNAME.") && !renderer.text.utf8.contains(0x1B))
        #expect(report.summary == "a.org and b.org point to parents (192.0.2.7); c.org points to no known address")
    }

    @Test("it says so if the home has no names")
    func noNames() {
        let renderer = DNSRenderer(DNSReport(provider: "duckdns"), terminal: TerminalInfo(width: 100, hasColour: false))
        #expect(renderer.text == "This home has no names to keep up to date.\n\nprovider: duckdns\n")
    }
}
