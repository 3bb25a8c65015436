internal import ControlAPI

/// The actions on nodes, and pairing. `{node}` is a node's name, its ID, or at least four digits of the ID.
enum NodeRoutes {
    /// The body of `/api/pairing/admit` and `/api/pairing/join`.
    struct Admission: Codable, Sendable {
        /// Five groups of four hexadecimal digits, as the other node shows them.
        var fingerprint: String
    }

    private static let identifyPollInterval = Duration.milliseconds(100)
    /// Longer than the daemon keeps retrying its request to the other node.
    private static let identifyTimeout = Duration.seconds(10)

    static let all: [Route] = [
        Route(
            .post, "/api/nodes/{node}/identify", scope: .admin, summary: "Blinks a node's lights.",
            query: [.init("seconds", .integer, "How long, up to 3600. 0 stops the blinking. Default: 30.")],
            returns: ActionResult.self, handler: identify),
        action(.put, "/api/dismissed/{code}", "Dismisses the current advice with this code.") {
            DismissAdvice(code: try $0.required("code"))
        },
        action(.delete, "/api/dismissed/{code}", "Shows dismissed advice again.") {
            UndismissAdvice(code: try $0.required("code"))
        },
        Route(
            .post, "/api/pairing/admit", scope: .admin,
            summary: "Gives the cluster's key to the node that asks to join with this fingerprint.",
            body: Admission.self, returns: ActionResult.self
        ) { call, admission in
            ActionResult(try await call.send(AdmitNode(fingerprint: admission.fingerprint)))
        },
        Route(
            .post, "/api/pairing/join", scope: .admin,
            summary: "Makes this cluster ask to join that of the node with this fingerprint, which has to admit it.",
            body: Admission.self, returns: ActionResult.self
        ) { call, admission in
            ActionResult(try await call.send(ChangePairing(.join, fingerprint: admission.fingerprint)))
        },
        action(.post, "/api/pairing/open", "Lets any node without a key join for three minutes.") { _ in
            ChangePairing(.open)
        },
        action(.post, "/api/pairing/close", "Lets nodes join only if they are admitted.") { _ in ChangePairing(.close)
        },
    ]

    private static func action<Request: ControlOperation<ControlReply>>(
        _ method: APIMethod, _ path: String, _ summary: String,
        request: @escaping @Sendable (Call) throws -> Request
    ) -> Route {
        Route(method, path, scope: .admin, summary: summary, returns: ActionResult.self) { call in
            ActionResult(try await call.send(try request(call)))
        }
    }

    /// Waits until the node has confirmed the request.
    @Sendable private static func identify(_ call: Call) async throws -> ActionResult {
        let seconds = try call.integer("seconds", in: 0...3600).map { UInt16($0) }
        var reply = try await call.send(IdentifyNode(node: try call.required("node"), seconds: seconds))
        let deadline = ContinuousClock.now + identifyTimeout
        while let number = reply.pending {
            guard ContinuousClock.now < deadline else {
                throw APIError.unavailable("This node is busy and doesn't know yet if it has reached the other one.")
            }
            try await Task.sleep(for: identifyPollInterval)
            reply = try await call.send(GetIdentifyResult(number: number))
        }
        return ActionResult(reply)
    }
}
