import ClusterState
import ControlAPI
import HTTPCore
import HTTPTypes
import HummingbirdCore
import Logging
import NIOCore
import Synchronization
import Wire

@testable import Apps
@testable import Dashboard

/// The router without sockets. A token is the name of its scope, such as `admin`, `read` or `site:blog.test`.
struct TestAPI {
    /// A response, with its whole body.
    struct Response {
        let status: Int
        let headers: [String: String]
        let body: [UInt8]

        var text: String { String(decoding: body, as: UTF8.self) }
        var errorCode: String? { (try? decode(ErrorBody.self))?.error.code }

        func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try JSONCoding.decode(type, from: body) }
    }

    /// The only name that the guard knows.
    static let host = "bramble.local"

    let router: Router

    init(routes: [Route] = Route.all, backend: Backend = .test()) {
        let requestGuard = RequestGuard { !$0.cameThroughProxy && [nil, Self.host].contains($0.unverifiedHost) }
        router = Router(routes: routes, backend: backend, requestGuard: requestGuard, logger: Logger(label: "test"))
    }

    /// Sends a request, and reads the response to its end. A body is sent as JSON unless `headers` has another type.
    func send(
        _ method: String, _ path: String, token: String? = "admin", body: String? = nil,
        headers: [String: String] = [:]
    ) async throws -> Response {
        let reply = await reply(method, path, token: token, body: body, headers: headers)
        var bytes: [UInt8] = []
        switch reply.body {
        case .bytes(let content): bytes = content
        case .stream(let produce): try await produce { bytes += $0 }
        }
        return Response(status: reply.status, headers: reply.headers, body: bytes)
    }

    /// Sends a request, and returns the response before its body is produced.
    func reply(
        _ method: String, _ path: String, token: String? = "admin", body: String? = nil,
        headers: [String: String] = [:], isClosing: @escaping @Sendable () -> Bool = { false }
    ) async -> Reply {
        var head = HTTPRequest(
            method: HTTPRequest.Method(method) ?? .get, scheme: "http",
            authority: headers["Host"] ?? Self.host + ":7380",
            path: path)
        head.headerFields[.authorization] = token.map { "Bearer " + $0 }
        head.headerFields[.contentType] = body == nil ? nil : "application/json"
        for (name, value) in headers where name != "Host" {
            if let name = HTTPField.Name(name) { head.headerFields[name] = value }
        }
        let request = Request(head: head, body: RequestBody(buffer: ByteBuffer(string: body ?? "")))
        return await router.respond(to: request, from: ClientInfo(address: .v4(0xC0A8_0102)), isClosing: isClosing)
    }
}

/// Takes a token for the name of its scope.
final class TestAuthenticator: Authenticator {
    private let revoked = Atomic(false)

    /// Makes all principals invalid.
    func revoke() { revoked.store(true, ordering: .relaxed) }

    func authenticate(_ bearer: String?, from client: IPAddress) async throws(AuthenticationError) -> Principal {
        guard let bearer else { throw .missing }
        guard let scope = TokenScope(bearer) else { throw .invalid }
        return Principal(scope: scope, credential: .session(bearer))
    }

    func isValid(_ principal: Principal) -> Bool { !revoked.load(ordering: .relaxed) }
}

extension Backend {
    /// A backend whose daemon is this closure.
    static func test(
        authenticator: TestAuthenticator = TestAuthenticator(),
        control: @escaping @Sendable (any ControlOperation) -> ControlReply = { _ in .success() }
    ) -> Backend {
        Backend(authenticator: authenticator) { control($0) }
    }
}

extension Route {
    /// The routes that are declared here, and those of the apps and of some operations. The daemon's tests check the whole API.
    static let all =
        all(for: [GetStatus.self, GetVisits.self, DrainApp.self, ResumeApp.self, PurgeApp.self]) + AppRoutes.all
}
