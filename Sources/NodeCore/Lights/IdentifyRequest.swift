public import Wire

/// A person's wish that another node show itself: told again until that node answers, or has been asked long enough.
public struct Identification: Hashable, Sendable {
    /// What came of it.
    public enum Outcome: Hashable, Sendable {
        /// It has been told, and has not answered yet.
        case asked
        /// It does as it was told; its lights show it if it has any that are on.
        case answered(hasLights: Bool)
        /// It has not answered: it is not there any more, or is of a version that knows no answer.
        case unanswered
        /// It had not answered when another wish for the same node came, and is asked for that alone.
        case overtaken
    }

    /// What the wish is called between the two nodes.
    public let number: UInt32
    /// Who is to show itself.
    public let node: NodeID
    /// How long (seconds); 0 to end it.
    public let seconds: UInt16
    /// What came of it.
    public fileprivate(set) var outcome = Outcome.asked
    fileprivate var askAgainAt: Instant
    fileprivate let endsAt: Instant

    /// How long a node is asked.
    public static let patience = Duration.seconds(3)
    /// The longest that lights may show it (seconds): who has not found the shelf by then asks again.
    public static let longest: UInt16 = 3600
    /// As long as it takes to walk to the shelf (seconds).
    public static let usual: UInt16 = 30

    var command: NodeCommand {
        seconds > 0 ? .identify(node, seconds: seconds, number: number) : .endIdentify(node, number: number)
    }
}

/// Who is to show itself: this node, and others by its word.
struct Identifications: Sendable {
    /// Until when this node's own lights show which one it is.
    private(set) var showsUntil: Instant?
    /// The last wish of another node that this one show itself.
    private var lastWish: (sender: Session, number: UInt32)?
    /// The wishes that others show themselves: those that are under way, and the latest that were.
    private var all: [Identification] = []
    private var lastNumber: UInt32 = 0

    private static let pause = Duration.milliseconds(250)
    private static let memory = 8

    /// When to ask again, or to give up; or when this node has shown itself long enough.
    var nextDeadline: Instant? {
        let askAt = all.lazy.filter { $0.outcome == .asked }.map(\.askAgainAt).min()
        guard let showsUntil, let askAt else { return showsUntil ?? askAt }
        return min(showsUntil, askAt)
    }

    /// This node shows itself for so many seconds, or with 0 not any more.
    /// - Returns: until when, if that is news.
    mutating func show(for seconds: UInt16, at now: Instant) -> Instant? {
        let before = showsUntil
        guard seconds > 0 else {
            showsUntil = nil
            return nil
        }
        let end = now.advanced(by: .seconds(Int64(min(seconds, Identification.longest))))
        showsUntil = end
        // A copy of the command that was just obeyed: an older version sends three, without a number.
        if let before, before.duration(to: end) < .seconds(1), before <= end { return nil }
        return end
    }

    /// Ends that when its time has come.
    mutating func fade(at now: Instant) { if let end = showsUntil, end <= now { showsUntil = nil } }

    /// What a wish of another node is to this one. One that comes late must not undo a newer one: datagrams may pass each
    /// other.
    mutating func note(_ number: UInt32, of sender: Session) -> (isLate: Bool, isNew: Bool) {
        let last = lastWish?.sender == sender ? lastWish?.number ?? 0 : 0
        guard number >= last else { return (true, false) }
        lastWish = (sender, number)
        return (false, number > last)
    }

    subscript(number: UInt32) -> Identification? { all.first { $0.number == number } }

    mutating func begin(_ node: NodeID, seconds: UInt16, at now: Instant) -> Identification {
        // 0 is the number of an older version's wish, to which nobody answers.
        lastNumber = lastNumber == .max ? 1 : lastNumber + 1
        for index in all.indices where all[index].node == node && all[index].outcome == .asked {
            all[index].outcome = .overtaken
        }
        let wish = Identification(
            number: lastNumber, node: node, seconds: seconds, askAgainAt: now.advanced(by: Self.pause),
            endsAt: now.advanced(by: Identification.patience))
        all = all.suffix(Self.memory - 1) + [wish]
        return wish
    }

    /// Those to be told now; what has been told long enough is given up.
    mutating func due(at now: Instant) -> [Identification] {
        var due: [Identification] = []
        for index in all.indices where all[index].outcome == .asked && all[index].askAgainAt <= now {
            if all[index].endsAt <= now {
                all[index].outcome = .unanswered
            } else {
                all[index].askAgainAt = min(now.advanced(by: Self.pause), all[index].endsAt)
                due.append(all[index])
            }
        }
        return due
    }

    /// A node has answered; what nobody waits for is passed over.
    mutating func answered(_ number: UInt32, by node: NodeID, hasLights: Bool) {
        guard let index = all.firstIndex(where: { $0.number == number && $0.node == node }),
            all[index].outcome != .overtaken
        else { return }
        all[index].outcome = .answered(hasLights: hasLights)
    }
}
