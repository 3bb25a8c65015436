internal import ControlAPI
internal import HTTPCore
internal import HTTPTypes
internal import HummingbirdCore
internal import Logging
internal import Synchronization
internal import Wire

/// Answers a request: checks the guards, finds its route or file, checks the scope and runs the handler.
final class Router: Sendable {
    let streams: StreamHub
    private let backend: Backend
    private let routes: [Route]
    private let requestGuard: RequestGuard
    private let files: StaticFiles
    private let logger: Logger
    private let cachedDescription = Mutex<Reply?>(nil)

    init(routes: [Route], backend: Backend, requestGuard: RequestGuard, logger: Logger) {
        (self.routes, self.backend, self.requestGuard, self.logger) = (routes, backend, requestGuard, logger)
        streams = StreamHub(backend.topics)
        files = StaticFiles(features: backend.pages)
    }

    /// The response to `GET /api/openapi.json`, which is made on first use.
    func description() throws -> Reply {
        try cachedDescription.withLock { cached in
            let reply = try cached ?? .json(OpenAPIDocument(routes: routes, topics: backend.topics).value)
            cached = reply
            return reply
        }
    }

    /// Returns the response. `isClosing` tells a stream that its connection is to be closed.
    func respond(to request: Request, from connection: ClientInfo, isClosing: @escaping @Sendable () -> Bool) async
        -> Reply
    {
        let target = RequestTarget(request.head.path ?? "")
        let isAPI = target.map { $0.segments.first == "api" } ?? true
        var reply: Reply
        do {
            let client = try requestGuard.check(request.head, from: connection)
            guard let target else { throw APIError.invalid("The URL is too long, or isn't percent-encoded UTF-8.") }
            if isAPI {
                let isTrusted = requestGuard.isTrusted
                reply = try await callRoute(request, target, from: client) { isClosing() || !isTrusted(client) }
            } else {
                reply = try file(request.head, target)
            }
        } catch let error as APIError {
            reply = isAPI ? Reply(error) : Reply(text: error.message, status: error.status)
        } catch {
            // Most often, the client has gone. The error's text may contain what it sent.
            logger.debug("a request to the dashboard has failed with \(type(of: error))")
            reply = Reply(APIError(status: 500, code: "internal_error", message: "The request has failed. Try again."))
        }
        let probeURL = isAPI || reply.status >= 400 ? nil : backend.probeURL()
        reply.headers.merge(SecurityHeaders.all(isSecure: connection.isSecure, probeURL: probeURL)) { own, _ in own }
        return reply
    }

    private func file(_ head: HTTPRequest, _ target: RequestTarget) throws(APIError) -> Reply {
        let path = target.segments == [""] ? "index.html" : target.segments.joined(separator: "/")
        guard head.method == .get || head.method == .head else { return .methodNotAllowed(["GET", "HEAD"]) }
        let headers = head.headerFields
        guard
            let reply = files.reply(
                for: path, acceptEncoding: headers[.acceptEncoding], ifNoneMatch: headers[.ifNoneMatch])
        else { throw .notFound("This page doesn't exist.") }
        return reply
    }

    private func callRoute(
        _ request: Request, _ target: RequestTarget, from client: ClientInfo, isClosing: @escaping @Sendable () -> Bool
    ) async throws -> Reply {
        var matches = routes.compactMap { route in target.match(route.path).map { (route: route, parameters: $0) } }
        // A literal segment takes precedence over a parameter.
        matches.sort { $0.parameters.count < $1.parameters.count }
        guard let match = matches.first(where: { $0.route.method.rawValue == request.method.rawValue }) else {
            if matches.isEmpty { throw APIError.notFound("There is no such route. See /api/openapi.json.") }
            return .methodNotAllowed(matches.map(\.route.method.rawValue))
        }
        guard let address = client.address else { throw RequestGuard.foreignNetwork }
        let route = match.route
        var parameters = match.parameters
        for name in route.query.map(\.name) where parameters[name] == nil { parameters[name] = target.query[name] }
        for (name, text) in parameters { parameters[name] = TypedInput.text(text, of: name) }
        let call = Call(
            backend: backend, clientAddress: address, isSecure: client.isSecure,
            principal: route.scope == .public ? nil : try await authenticate(request.head, from: address),
            parameters: parameters, request: request, router: self, isClosing: isClosing)
        guard try call.isAllowed(route.scope) else {
            throw APIError.forbidden(
                "This needs the scope \"\(route.scope.rawValue)\", which this sign-in or token lacks.")
        }
        try route.validateQuery(parameters)
        var reply = try await route.handler(call)
        reply.hasReadRequest = route.request != nil
        return reply
    }

    private func authenticate(_ head: HTTPRequest, from address: IPAddress) async throws(APIError) -> Principal {
        let words = head.header("Authorization")?.split(separator: " ") ?? []
        let bearer = words.count == 2 && words[0].lowercased() == "bearer" ? String(words[1]) : nil
        do {
            return try await backend.authenticator.authenticate(bearer, from: address)
        } catch {
            switch error {
            case .missing: throw .unauthorized()
            case .invalid: throw .signedOut
            case .notReady:
                throw APIError(
                    status: 503, code: "not_ready", message: "This node is still starting. Try again in a moment.",
                    retryAfter: 1)
            }
        }
    }
}

extension Route {
    /// Checks that the query parameters have their declared types.
    fileprivate func validateQuery(_ values: [String: String]) throws(APIError) {
        for parameter in query {
            guard let value = values[parameter.name] else { continue }
            switch parameter.kind {
            case .integer where Int(value) == nil: throw .invalid("\"\(parameter.name)\" must be a whole number.")
            case .boolean where Bool(value) == nil: throw .invalid("\"\(parameter.name)\" must be true or false.")
            default: break
            }
        }
    }
}
