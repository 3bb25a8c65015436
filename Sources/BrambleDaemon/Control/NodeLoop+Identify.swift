internal import ControlAPI
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Finding a node on the shelf.
extension NodeLoop {
    /// Has the lights of a node, this one or another, show which it is; with 0 seconds not any more.
    func identify(_ name: String, seconds: UInt16?, at now: Instant) throws -> ControlReply {
        let seconds = seconds ?? Identification.usual
        let members = node.snapshot.members
        let id = NodeID(try NodeLookup.find(name, among: members.map(NodeLookup.Candidate.init)))
        let member = members.first { $0.id == id }
        let title = VisibleText.of(member?.info.name ?? name)
        switch member?.state {
        case .dead: return .failed("\(title) doesn't answer, so it can't blink")
        case .left: return .failed("bramble is stopped on \(title), so it can't blink")
        default: break
        }
        guard let id, let (actions, number) = node.identify(id, seconds: seconds, at: now) else {
            return .failed(
                "can't reach \(title): its address isn't known yet, or this node is stopping. Try again in a moment"
            )
        }
        perform(actions)
        var reply = ControlReply.done(
            number == nil
                ? IdentifyText.done(
                    title, seconds, hasLights: lights.isLit, isOff: setup.configuration.lights.output == .off)
                : IdentifyText.asked(title))
        reply.node = "\(id)"
        reply.pending = number
        return reply
    }

    /// What came of asking another node.
    func identified(_ number: UInt32) -> ControlReply {
        guard let wish = node.identification(number) else {
            return .failed("this node no longer knows about that request; try again")
        }
        let member = node.snapshot.members.first { $0.id == wish.node }
        let title = VisibleText.of(member?.info.name ?? wish.node.short)
        var reply: ControlReply
        switch wish.outcome {
        case .asked:
            reply = .done(IdentifyText.asked(title))
            reply.pending = number
        case .answered(let hasLights):
            reply = .done(IdentifyText.done(title, wish.seconds, hasLights: hasLights))
        case .unanswered: reply = .failed(IdentifyText.unanswered(title, wish.seconds))
        case .overtaken:
            reply = .failed("\(title) got a newer request before it answered this one, and follows the newer one")
        }
        reply.node = "\(wish.node)"
        return reply
    }
}

/// What people are told of `bramble identify`.
enum IdentifyText {
    /// The request is on its way.
    static func asked(_ title: String) -> String { "asking \(title)" }

    /// `isOff`: whether the settings switch the lights off; nil where that isn't known, as another node only says that its
    /// lights are dark.
    static func done(_ title: String, _ seconds: UInt16, hasLights: Bool, isOff: Bool? = nil) -> String {
        guard hasLights else {
            let why =
                switch isOff {
                case true?: "its lights are switched off ([lights] output)"
                case false?: "it has no lights that work"
                case nil: "its lights are switched off ([lights] output) or don't work"
                }
            return "\(title) can't blink: \(why)"
        }
        if seconds == 0 { return "\(title) has stopped blinking" }
        return "\(title) blinks fast for \(seconds == 1 ? "1 second" : "\(seconds) seconds")"
    }

    static func unanswered(_ title: String, _ seconds: UInt16) -> String {
        let older =
            seconds == 0
            ? "it can't stop early, but blinks for half a minute at most"
            : "it still blinks, but only for half a minute"
        return
            "\(title) didn't answer within \(Identification.patience.components.seconds) seconds. If it has an older "
            + "version of Bramble, \(older). Otherwise, `bramble status` shows whether it's still running and what may "
            + "be wrong"
    }
}
