internal import LinuxPlatform
internal import NodeCore
internal import Wire

/// The knocks at other machines' doors that are under way.
struct Knocks {
    /// What one came to.
    struct Result {
        var target: KnockTarget
        /// Nil where there was no door.
        var answer: Knock?
    }

    private let knocker = DoorKnocker()
    private var targets: [UInt64: KnockTarget] = [:]
    private var nextToken = WakeSource.knocks.lowerBound

    /// When to call `advance`; nil while nobody is waited for.
    var nextDeadline: Instant? { knocker.nextDeadline }

    /// Knocks; the result may be there at once. `port` is that of gateways, whose answer alone counts.
    mutating func begin(_ target: KnockTarget, port: UInt16, poller: Poller, at now: Instant) -> Result? {
        guard let address = Self.address(of: target, port: port) else { return Result(target: target) }
        let token = Poller.Token(nextToken)
        nextToken = nextToken + 1 == WakeSource.knocks.upperBound ? WakeSource.knocks.lowerBound : nextToken + 1
        let answer = knocker.knock(
            at: address, asking: target != .gateway, token: token, with: poller, now: now)
        if let answer {
            return Result(target: target, answer: Self.knock(answer))
        }
        targets[token.number] = target
        return nil
    }

    /// Deals with what the poller saw.
    mutating func handle(_ event: Poller.Ready, poller: Poller, at now: Instant) -> Result? {
        guard let answer = knocker.ready(event.token, with: poller, at: now) else { return nil }
        return targets.removeValue(forKey: event.token.number).map { Result(target: $0, answer: Self.knock(answer)) }
    }

    /// Gives up waiting where it has been long enough.
    mutating func advance(at now: Instant) -> [Result] {
        knocker.timesUp(at: now).compactMap { token, answer in
            targets.removeValue(forKey: token.number).map { Result(target: $0, answer: Self.knock(answer)) }
        }
    }

    private static func address(of target: KnockTarget, port: UInt16) -> SocketAddress? {
        switch target {
        case .member(let peer): peer.address
        case .gateway: DefaultGateway.all().first.map { SocketAddress(ip: $0, port: port) }
        }
    }

    private static func knock(_ answer: DoorKnocker.Answer) -> Knock {
        switch answer {
        case .answered: .answered
        case .accepted: .accepted
        case .refused: .refused
        case .unreachable: .unreachable
        case .silent: .silent
        }
    }
}
