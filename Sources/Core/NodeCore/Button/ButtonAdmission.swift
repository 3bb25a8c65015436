internal import Wire

/// Decides whom a node admits while its button's window is open.
///
/// The press on the member is the operator's approval. It stands in for comparing fingerprints only if exactly one node
/// requests admission, and that node's button was pressed, too.
enum ButtonAdmission: Hashable, Sendable {
    /// Nothing is decided yet.
    case wait
    /// Admit this node.
    case admit(Pairing.Candidate)
    /// Close the window, for this reason.
    case refuse(ButtonEvent)

    /// How long a mark counts without being repeated. A node with a mark announces about once a second.
    private static let markLifetime = Duration.seconds(3)

    /// - Parameter requesting: The keys of the nodes that request admission and haven't become members meanwhile.
    init(_ pairing: Pairing, requesting: @autoclosure () -> [PairingPublicKey], at now: Instant) {
        let recent = pairing.candidates.all.filter {
            pairing.needsAdmission($0) && now < $0.lastSeenAt.advanced(by: PairingCandidates.silenceTimeout)
        }
        // A cluster joins only after `bramble pair join`, which names a fingerprint.
        var pressed = recent.filter {
            $0.buttonMark != nil && !$0.isEstablished && now < $0.lastSeenAt.advanced(by: Self.markLifetime)
        }
        // Two lone nodes request admission from each other. The more settled one admits, and keeps its settings.
        let ownRank = pairing.buttonMark.map { Self.rank(hasSite: $0.hasSite, isOpen: pairing.isOpen) }
        if let ownRank {
            pressed.removeAll { (Self.rank(of: $0), pairing.record.group) > (ownRank, $0.group) }
            guard !pressed.isEmpty else {
                self = .wait
                return
            }
        }
        let keys = Set(recent.map(\.key)).intersection(requesting())
        // A full table may have crowded out the operator's node.
        if keys.count > 1 || pairing.candidates.all.count >= pairing.configuration.maxCandidates {
            self = .refuse(.severalAsking)
        } else if let other = pressed.first(where: { keys.contains($0.key) }) {
            let isAmbiguous = other.buttonMark?.hasSite == true && ownRank == Self.rank(of: other)
            self = isAmbiguous ? .refuse(.bothHaveSites) : .admit(other)
        } else {
            self = .wait
        }
    }

    private static func rank(of other: Pairing.Candidate) -> Int {
        rank(hasSite: other.buttonMark?.hasSite == true, isOpen: other.isOpen)
    }

    private static func rank(hasSite: Bool, isOpen: Bool) -> Int { (hasSite ? 2 : 0) + (isOpen ? 0 : 1) }
}
