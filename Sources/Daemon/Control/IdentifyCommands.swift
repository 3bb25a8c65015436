internal import ControlAPI
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// `bramble identify`: finding a physical node by blinking its lights.
extension NodeCommands {
    /// Makes this node or another blink its lights; 0 seconds stops the blinking.
    func identify(_ name: String, seconds: UInt16?) throws -> ControlReply {
        let seconds = seconds ?? IdentifyRequest.defaultSeconds
        let members = driver.node.snapshot.members
        let id = NodeID(try NodeLookup.find(name, among: members.map(NodeLookup.Candidate.init)))
        let member = members.first { $0.id == id }
        let displayName = TerminalText.escape(member?.info.name ?? name)
        switch member?.state {
        case .dead: return .failure("\(displayName) doesn't answer, so it can't blink")
        case .left: return .failure("bramble is stopped on \(displayName), so it can't blink")
        default: break
        }
        guard let id, let (actions, requestID) = driver.node.identify(id, seconds: seconds, at: now) else {
            return .failure(
                "can't reach \(displayName): its address isn't known yet, or this node is stopping. Try again in a moment"
            )
        }
        driver.perform(actions)
        var reply = ControlReply.success(
            requestID == nil
                ? IdentifyMessages.done(
                    displayName, seconds, hasLights: hasLights(), isOff: driver.configuration.lights.output == .off)
                : IdentifyMessages.pending(displayName))
        reply.node = "\(id)"
        reply.pending = requestID
        return reply
    }

    /// Returns the progress of the identify request with this ID, which was sent to another node.
    func identifyResult(_ requestID: UInt32) -> ControlReply {
        guard let request = driver.node.identifyRequest(requestID) else {
            return .failure("this node no longer knows about that request; try again")
        }
        let member = driver.node.snapshot.members.first { $0.id == request.node }
        let displayName = TerminalText.escape(member?.info.name ?? request.node.short)
        var reply: ControlReply
        switch request.outcome {
        case .pending:
            reply = .success(IdentifyMessages.pending(displayName))
            reply.pending = requestID
        case .acknowledged(let hasLights):
            reply = .success(IdentifyMessages.done(displayName, request.seconds, hasLights: hasLights))
        case .timedOut: reply = .failure(IdentifyMessages.timedOut(displayName, request.seconds))
        case .superseded:
            reply = .failure(
                "\(displayName) got a newer request before it answered this one, and follows the newer one")
        }
        reply.node = "\(request.node)"
        return reply
    }
}

/// The user messages of `bramble identify`.
enum IdentifyMessages {
    /// The message while the request is pending.
    static func pending(_ displayName: String) -> String { "asking \(displayName)" }

    /// The message once the node has responded. `isOff` says whether the settings disable its lights; it is nil for
    /// another node, which only reports that it has none.
    static func done(_ displayName: String, _ seconds: UInt16, hasLights: Bool, isOff: Bool? = nil) -> String {
        guard hasLights else {
            let cause =
                switch isOff {
                case true?: "its lights are switched off ([lights] output)"
                case false?: "it has no lights that work"
                case nil: "its lights are switched off ([lights] output) or don't work"
                }
            return "\(displayName) can't blink: \(cause)"
        }
        if seconds == 0 { return "\(displayName) has stopped blinking" }
        return "\(displayName) blinks fast for \(seconds == 1 ? "1 second" : "\(seconds) seconds")"
    }

    static func timedOut(_ displayName: String, _ seconds: UInt16) -> String {
        let olderVersionHint =
            seconds == 0
            ? "it can't stop early, but blinks for half a minute at most"
            : "it still blinks, but only for half a minute"
        return
            "\(displayName) didn't answer within \(IdentifyRequest.timeout.components.seconds) seconds. If it has an older "
            + "version of Bramble, \(olderVersionHint). Otherwise, `bramble status` shows whether it's still running and what may "
            + "be wrong"
    }
}
