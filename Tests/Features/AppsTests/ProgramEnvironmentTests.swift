import Balancing
import FeatureKit
import Releases
import Settings
import Testing
import Wire

@Suite("What a program is started with")
struct ProgramEnvironmentTests {
    @Test("the app's variables are quoted and follow Bramble's own, which are as older versions wrote them")
    func fileText() throws {
        let release = try #require(ReleaseID(String(repeating: "a", count: 64)))
        var app = Configuration.App()
        (app.name, app.port, app.memoryLimit) = ("shop", 8000, 1024)
        let own = "PORT=8000\nAPP=shop\nMEMORY=1024\nRELEASE=\(release)\n"
        #expect(ProgramEnvironment(app).fileText(for: release) == own)

        app.environment = ["B": "\"\nRELEASE=x\\", "A": " $HOME %i '\"\u{301}"]
        let text = ProgramEnvironment(app).fileText(for: release)
        #expect(text == own + "A=\" $HOME %i '\\\"\u{301}\"\nB=\"\\\"\nRELEASE=x\\\\\"\n")
        #expect(ProgramEnvironment(fileText: text) == ProgramEnvironment(app))
        #expect(ProgramEnvironment(fileText: text)?.port == 8000)
    }

    @Test("a report without restart states comes from an older version")
    func reports() throws {
        var reports = [ProgramReport(app: "a", release: 1), ProgramReport(app: "b", release: 2)]
        let old = reports
        (reports[0].restart, reports[1].restart) = (.waiting, .failed)
        let message = ProgramReport.encodeMessage(of: reports)
        #expect(try ProgramReport.decode(message[...]) == reports)
        #expect(try ProgramReport.decode(message.dropLast(2)) == old)
    }
}
