package import ControlAPI
package import Membership

/// One node's outcome of a request.
package struct PeerResponse: Sendable {
    package let member: Member
    package let result: Result<ControlReply, NodeRPCError>

    package init(member: Member, result: Result<ControlReply, NodeRPCError>) {
        (self.member, self.result) = (member, result)
    }

    /// The reply, if the node has executed the request successfully.
    package var reply: ControlReply? { (try? result.get()).flatMap { $0.ok ? $0 : nil } }

    /// Why there is no `reply`, for a report; nil if there is one.
    package var failure: NodeFailure? {
        let (id, name) = ("\(member.id)", member.info.name)
        switch result {
        case .success(let reply):
            return reply.ok
                ? nil
                : NodeFailure(id: id, name: name, reason: .failed, message: LogLine.sanitize(reply.error ?? ""))
        case .failure(let error):
            return NodeFailure(id: id, name: name, reason: error.reason, message: error.message(node: name))
        }
    }
}

/// Why a node gave no reply.
package enum NodeRPCError: Error, Hashable, Sendable {
    /// The node is dead, has left, or is no member. Nothing was sent.
    case down
    /// The node didn't reply in time. It may have executed the request.
    case unreachable
    /// The node's version doesn't know the request.
    case olderVersion
    /// The request lacks the permission `peers`, or is too large. Nothing was sent.
    case notAllowed

    /// The reason in reports.
    package var reason: NodeFailure.Reason {
        switch self {
        case .down: .down
        case .unreachable: .unreachable
        case .olderVersion: .olderVersion
        case .notAllowed: .failed
        }
    }

    /// A message for users about the node with this name.
    package func message(node name: String) -> String {
        switch self {
        case .down: "\(name) isn't running"
        case .unreachable: "\(name) didn't answer in time"
        case .olderVersion: "\(name) runs an older version of Bramble"
        case .notAllowed: "this request can't be sent to \(name)"
        }
    }
}
