internal import ControlAPI

/// The API's description in OpenAPI 3.1, made from the routes' declarations.
struct OpenAPIDocument {
    let routes: [Route]
    let topics: [StreamTopic]
    let schemas = SchemaBuilder()

    /// The document. Each operation has its scope in `x-scope`.
    var value: JSONValue {
        var paths: [String: [String: JSONValue]] = [:]
        for route in routes { paths[route.path, default: [:]][route.method.rawValue.lowercased()] = operation(route) }
        var events: [String: JSONValue] = [:]
        for topic in topics {
            events[topic.name] = .object([
                "x-scope": .string(topic.scope.rawValue), "schema": schemas.schema(of: topic.type),
            ])
        }
        let bearer = JSONValue.strings(["type": "http", "scheme": "bearer"])
        return .object([
            "openapi": .string("3.1.0"), "info": .strings(["title": "Bramble", "version": Version.current]),
            "paths": .object(paths.mapValues { .object($0) }), "x-events": .object(events),
            "components": .object([
                "schemas": .object(schemas.components), "securitySchemes": .object(["bearer": bearer]),
            ]),
        ])
    }

    private func operation(_ route: Route) -> JSONValue {
        let words = route.path.split { !$0.isLetter && !$0.isNumber }.dropFirst().map { String($0) }
        let success = body(route.response, description: "Success.")
        let failure = body(.json(ErrorBody.self), description: "An error.")
        var fields: [String: JSONValue] = [
            "operationId": .string(([route.method.rawValue.lowercased()] + words).joined(separator: "_")),
            "summary": .string(route.summary), "x-scope": .string(route.scope.rawValue),
            "security": .array(route.scope == .public ? [] : [.object(["bearer": .array([])])]),
            "parameters": .array(parameters(route)), "responses": .object(["200": success, "default": failure]),
        ]
        if let request = route.request {
            fields["requestBody"] = .object(["required": .bool(true), "content": content(request)])
        }
        return .object(fields)
    }

    private func parameters(_ route: Route) -> [JSONValue] {
        let inPath: [JSONValue] = route.path.split(separator: "/").filter { $0.hasPrefix("{") }.map { part in
            .object([
                "name": .string(String(part.dropFirst().dropLast())), "in": .string("path"), "required": .bool(true),
                "schema": .object(["type": .string("string"), "minLength": .integer(1)]),
            ])
        }
        let inQuery: [JSONValue] = route.query.map { parameter in
            .object([
                "name": .string(parameter.name), "in": .string("query"), "description": .string(parameter.summary),
                "schema": .strings(["type": parameter.kind.rawValue]),
            ])
        }
        return inPath + inQuery
    }

    private func body(_ type: Route.Content, description: String) -> JSONValue {
        .object(["description": .string(description), "content": content(type)])
    }

    private func content(_ type: Route.Content) -> JSONValue {
        switch type {
        case .json(let type): .object(["application/json": .object(["schema": schemas.schema(of: type)])])
        case .bytes(let mediaType):
            .object([mediaType: .object(["schema": .strings(["type": "string", "format": "binary"])])])
        }
    }
}

extension JSONValue {
    /// An object whose values are strings.
    static func strings(_ fields: [String: String]) -> JSONValue { .object(fields.mapValues { .string($0) }) }
}
