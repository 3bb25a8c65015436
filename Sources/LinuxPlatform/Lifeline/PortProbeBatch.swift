public import Wire

/// Knocks at TCP ports of other machines, at all of them at once.
public enum PortKnocks {
    private static let bell = Poller.Token(.max)

    /// What each knock came to, after some seconds at most; nil if `ended` rang before.
    public static func answers(
        at doors: [SocketAddress], until ended: WakeUp? = nil
    ) -> [SocketAddress: DoorKnocker.Answer]? {
        let knocker = DoorKnocker()
        var answers: [SocketAddress: DoorKnocker.Answer] = [:]
        guard let poller = try? Poller() else { return nil }
        if let ended { try? poller.add(ended.descriptor, token: bell) }
        func note(_ answer: DoorKnocker.Answer?, _ token: Poller.Token) {
            if let answer { answers[doors[Int(token.number)]] = answer }
        }
        for (number, door) in doors.enumerated() {
            let token = Poller.Token(UInt64(number))
            note(knocker.knock(at: door, asking: false, token: token, with: poller, now: MonotonicClock.now()), token)
        }
        while let deadline = knocker.nextDeadline {
            guard let ready = try? poller.wait(until: deadline) else { return nil }
            for event in ready {
                if event.token == bell { return nil }
                note(knocker.ready(event.token, with: poller, at: MonotonicClock.now()), event.token)
            }
            for (token, answer) in knocker.timesUp(at: MonotonicClock.now()) { note(answer, token) }
        }
        return answers
    }
}
