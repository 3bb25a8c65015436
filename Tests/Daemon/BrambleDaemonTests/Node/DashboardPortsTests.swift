import HTTPCore
import Testing
import Wire

@testable import BrambleDaemon
@testable import Settings

@Suite("Who gets the dashboard's ports, and who reaches them")
struct DashboardPortsTests {
    private var configuration = Configuration(nodeName: "oak")

    @Test("an app keeps its port, and the dashboard keeps the other one")
    mutating func conflict() {
        var app = Configuration.App()
        (app.name, app.port) = ("shop", 7380)
        configuration.apps = [app]
        let ports = DashboardPorts(configuration)
        #expect(ports.http == nil && ports.https == 7381)
        #expect(ports.warnings.map { $0.contains("the app shop") } == [true])
        configuration.dashboard.isEnabled = false
        #expect(DashboardPorts(configuration) == DashboardPorts())
    }

    @Test("without HTTPS there is one port and no warning; with one number for both, HTTP gets it")
    mutating func onePort() {
        configuration.dashboard.httpsPort = 7380
        #expect(DashboardPorts(configuration).warnings.count == 1)
        configuration.https.isEnabled = false
        let ports = DashboardPorts(configuration)
        #expect(ports.http == 7380 && ports.https == nil && ports.warnings.isEmpty)
    }

    @Test("a status for everyone doesn't open the dashboard to the Internet, and one for nobody closes it")
    func audiences() {
        let (neighbour, stranger) = (ClientInfo(address: .v4(0xC0A8_0102)), ClientInfo(address: .v4(0xCB00_7107)))
        let everyone = TrustedClients(audience: .everyone)
        #expect(everyone.mayOpenDashboard(neighbour) && !everyone.mayOpenDashboard(stranger))
        #expect(!TrustedClients(audience: .nobody).mayOpenDashboard(neighbour))
    }
}
