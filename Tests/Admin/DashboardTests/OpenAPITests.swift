import ControlAPI
import Testing

@testable import Dashboard
@testable import TestSupport

@Suite("The API's description")
struct OpenAPITests {
    private enum Colour: String, Codable, CaseIterable { case red, green }
    private enum Unlisted: String, Codable { case one }

    private struct Tree: Codable {
        var colour: Colour
        var age: UInt8?
        var children: [Tree]
        var gaps: [String: Double?]
    }

    private struct Opaque: Codable { var value: Unlisted }

    private func json(_ value: some Encodable) throws -> JSONValue {
        try JSONCoding.decode(JSONValue.self, from: JSONCoding.encode(value))
    }

    @Test("a schema has the fields, cases and ranges of its type")
    func derivation() throws {
        let builder = SchemaBuilder()
        _ = builder.schema(of: Tree.self)
        #expect(
            try JSONCoding.string(builder.components["OpenAPITestsTree"])
                == #"{"properties":{"age":{"maximum":255,"minimum":0,"type":"integer"},"#
                + ##""children":{"items":{"$ref":"#/components/schemas/OpenAPITestsTree"},"type":"array"},"##
                + #""colour":{"enum":["red","green"]},"#
                + #""gaps":{"additionalProperties":{"anyOf":[{"type":"number"},{"type":"null"}]},"type":"object"}},"#
                + #""required":["children","colour","gaps"],"type":"object"}"#)
        #expect(builder.incompleteTypes == [])
        _ = builder.schema(of: Opaque.self)
        #expect(builder.incompleteTypes == ["OpenAPITestsUnlisted", "OpenAPITestsOpaque"])
    }

    @Test(
        "status reports match their schema",
        arguments: [
            SampleReports.healthy, SampleReports.withSkippedFiles, SampleReports.withMDNSConflict,
            SampleReports.startupBlocked,
        ])
    func reports(report: StatusReport) async throws {
        let builder = SchemaBuilder()
        let reply = try await TestAPI(backend: .test { _ in GetStatus.reply(report) }).send(
            "GET", "/api/status", token: "read")
        #expect(builder.mismatches(try reply.decode(JSONValue.self), builder.schema(of: StatusReport.self)) == [])
        #expect(builder.mismatches(try json(report.node), builder.schema(of: StatusReport.self)) != [])
    }
}
