import ControlAPI
import Testing

@testable import Dashboard
@testable import TestSupport

@Suite("The declarations of the whole API")
struct RouteDeclarationTests {
    private let routes: [Route]

    init() throws { routes = try Route.all(for: OperationFixture.all()) + OperationFixture.jobRoutes() }

    @Test("no two routes have the same method and path")
    func routesAreDistinct() {
        let names = routes.map { route in
            [route.method.rawValue]
                + route.path.split(separator: "/").map { $0.hasPrefix("{") ? "{}" : String($0) }
        }
        #expect(Set(names).count == names.count)
    }

    @Test("a GET route takes no body, and every route is under /api")
    func routesAreWellFormed() {
        for route in routes {
            #expect(route.path.hasPrefix("/api/"))
            #expect(route.method != .get || route.request == nil, "\(route.path)")
        }
    }

    @Test("the types of every route give a complete schema; an enum must be CaseIterable or SchemaDescribed for that")
    func completeness() throws {
        let document = OpenAPIDocument(routes: routes, topics: [])
        let text = try JSONCoding.string(document.value)
        #expect(document.schemas.incompleteTypes == [])
        for route in routes { #expect(text.contains("\"\(route.path)\":"), "\(route.path)") }
    }

    @Test("each route's types encode what their schemas say")
    func samples() throws {
        let builder = SchemaBuilder()
        for case .json(let type)? in routes.flatMap({ [$0.request, $0.response] }) {
            let probe = builder.probe(type)
            let sample = try #require(probe.sample as? any Encodable, "\(type)")
            let value = try JSONCoding.decode(JSONValue.self, from: JSONCoding.encode(sample))
            #expect(builder.mismatches(value, probe.schema) == [], "\(type)")
        }
    }
}
