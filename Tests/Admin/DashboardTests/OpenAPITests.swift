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

    /// The places at which a value differs from its schema. Unlike in JSON Schema, an undeclared field is one.
    private func mismatches(_ value: JSONValue, _ schema: JSONValue?, _ builder: SchemaBuilder, at path: String = "")
        -> [String]
    {
        guard case .object(let rules)? = schema else { return [path + " is undeclared"] }
        if case .string(let reference)? = rules["$ref"] {
            let name = String(reference.dropFirst("#/components/schemas/".count))
            return mismatches(value, builder.components[name], builder, at: path)
        }
        if case .array(let cases)? = rules["enum"] { return cases.contains(value) ? [] : [path] }
        switch (value, rules["type"]) {
        case (.object(let fields), .string("object")?):
            guard case .object(let properties)? = rules["properties"], case .array(let required)? = rules["required"]
            else {
                return fields.flatMap { mismatches($1, rules["additionalProperties"], builder, at: "\(path).\($0)") }
            }
            let missing = required.filter { !fields.keys.map(JSONValue.string).contains($0) }.map {
                "\(path) lacks \($0)"
            }
            return missing + fields.flatMap { mismatches($1, properties[$0], builder, at: "\(path).\($0)") }
        case (.array(let items), .string("array")?):
            return items.flatMap { mismatches($0, rules["items"], builder, at: path) }
        case (.string, .string("string")?), (.bool, .string("boolean")?), (.integer, .string("integer")?),
            (.integer, .string("number")?), (.number, .string("number")?), (_, nil):
            return []
        default: return [path]
        }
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

    @Test("each route's types encode what their schemas say")
    func samples() throws {
        let builder = SchemaBuilder()
        for case .json(let type)? in Route.all.flatMap({ [$0.request, $0.response] }) {
            let probe = builder.probe(type)
            let sample = try #require(probe.sample as? any Encodable, "\(type)")
            #expect(mismatches(try json(sample), probe.schema, builder) == [], "\(type)")
        }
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
        #expect(mismatches(try reply.decode(JSONValue.self), builder.schema(of: StatusReport.self), builder) == [])
        #expect(mismatches(try json(report.node), builder.schema(of: StatusReport.self), builder) != [])
    }
}
