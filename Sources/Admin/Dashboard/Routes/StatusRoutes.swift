internal import ControlAPI

/// The stream of changes, and the API's description.
enum StatusRoutes {
    static let all: [Route] = [
        .download(
            "/api/stream", scope: .read, summary: "Sends changes as server-sent events. `x-events` lists them.",
            query: [.init("topics", .string, "The events' names, with commas between them. Default: all.")],
            produces: "text/event-stream"
        ) { call in
            let stream = try EventStream(call)
            return .stream("text/event-stream") { try await stream.run($0) }
        },
        Route(
            method: .get, path: "/api/openapi.json", scope: .public, summary: "Returns this description of the API.",
            query: [], request: nil, response: .json(JSONValue.self), handler: { try $0.router.description() }),
    ]
}
