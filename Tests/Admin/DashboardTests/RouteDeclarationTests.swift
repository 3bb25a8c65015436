import Testing

@testable import Dashboard

@Suite("The routes' declarations")
struct RouteDeclarationTests {
    @Test("no two routes have the same method and path")
    func routesAreDistinct() {
        let names = Route.all.map { route in
            [route.method.rawValue]
                + route.path.split(separator: "/").map { $0.hasPrefix("{") ? "{}" : String($0) }
        }
        #expect(Set(names).count == names.count)
    }

    @Test("a GET route takes no body, and every route is under /api")
    func routesAreWellFormed() {
        for route in Route.all {
            #expect(route.path.hasPrefix("/api/"))
            #expect(route.method != .get || route.request == nil, "\(route.path)")
        }
    }
}
