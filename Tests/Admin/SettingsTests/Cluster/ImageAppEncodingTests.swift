import ClusterState
import Testing

@testable import Settings

struct ImageAppEncodingTests {
    private static let key = Sample.key("app.web")

    private static func section(_ port: UInt16?) -> String {
        "[[app]]\nname = \"web\"\npath = \"/web\"\nimage = \"nginx\"\n" + (port.map { "port = \($0)\n" } ?? "")
    }

    @Test("A version without images accepts the app, and this one gets its port back", arguments: [nil, 80, 20999])
    func roundTrip(port: UInt16?) throws {
        let stored = try #require(Sample.values(Self.section(port))[Self.key])
        let older = try #require(LineParser.value(stored)?.fields).filter { !$0.key.hasPrefix("image") }
        #expect(try Sample.resolve(["app.web": TOMLNode.table(older).line]).configuration.apps.map(\.port) == [20999])
        #expect(try Sample.resolve(["app.web": stored]).configuration.apps.map(\.container.port) == [port])
        #expect(SettingsEditor.display(stored, of: Self.key).contains("port") == (port != nil))
    }

    @Test("An app that loses its image keeps the port that its owner has set")
    func withoutImage() throws {
        let edits = try Sample.editor(Self.section(8080)).unset("app.web.image")
        #expect(edits.map(\.value) == [try Sample.values(Self.section(8080).replacing("image =", with: "#"))[Self.key]])
    }

    @Test("A port that an older node sets is the container's")
    func olderEdit() throws {
        let stored = "{ image = \"nginx\", image_port = 80, path = \"/web\", port = 3000 }"
        #expect(try Sample.resolve(["app.web": stored]).configuration.apps.map(\.container.port) == [3000])
    }
}
