internal import Publishing
public import Wire

/// What the button has started, and what the lights show about it.
struct ButtonState: Sendable {
    /// How long a press waits for one on another node.
    static let window = Duration.seconds(30)
    /// How long the lights show a refusal.
    static let refusalTime = Duration.seconds(5)

    var windowEndsAt: Instant?
    var refusalEndsAt: Instant?
    /// Whether releasing the button switches the machine off.
    var isHeld = false
}

/// The button: a press admits a new node, and a hold switches the machine off.
extension Node {
    /// Handles a gesture. `isClusterUpdating` is whether any node is being updated.
    /// - Returns: The actions, and whether the daemon has to switch the machine off.
    public mutating func handleButton(
        _ gesture: ButtonGestures.Gesture, isClusterUpdating: Bool = false, at now: Instant
    ) -> (actions: [Action], switchesOff: Bool) {
        guard !isStopped, !isStopping else { return ([], false) }
        let wasHeld = button.isHeld
        (button.isHeld, button.refusalEndsAt) = (false, nil)
        var event: ButtonEvent?
        switch gesture {
        case .press where pairing == nil: event = .pairingDisabled
        case .press:
            event = .pressed
            button.windowEndsAt = now.advanced(by: ButtonState.window)
            let hasSite = (site.served?.number ?? 0) > 0 || site.localSite?.isPackaged == false
            if pairing?.isNewNode == true { pairing?.setButtonMark(ButtonMark(hasSite: hasSite), at: now) }
        case .holdBegan where isUpdating || isClusterUpdating: event = .heldDuringUpdate
        case .holdBegan: button.isHeld = true
        case .holdEnded where wasHeld: event = isUpdating || isClusterUpdating ? .heldDuringUpdate : .held
        // The refusal came with `holdBegan`. It is shown again for a person who only looks now.
        case .holdEnded: button.refusalEndsAt = now.advanced(by: ButtonState.refusalTime)
        case .holdCancelled: break
        case .stuck: event = .stuck
        }
        var actions: [Action] = []
        if let event { report(event, at: now, into: &actions) }
        reconcile(at: now, into: &actions)
        return (actions, event == .held)
    }

    /// Reports that the daemon can't switch the machine off after a hold.
    public mutating func powerOffFailed(_ reason: String, at now: Instant) -> [Action] {
        var actions: [Action] = []
        report(.powerOffFailed(reason), at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Runs the button's timers, and admits a node while the window is open.
    mutating func reconcileButton(at now: Instant, into actions: inout [Action]) {
        if let end = button.refusalEndsAt, end <= now { button.refusalEndsAt = nil }
        guard let end = button.windowEndsAt, let current = pairing else { return }
        // A new node's window ends when it has joined.
        if isStopping || (current.buttonMark != nil && !current.isNewNode) { return closeButtonWindow(at: now) }
        switch now < end ? buttonAdmission(current, at: now) : .refuse(.expired) {
        case .wait: break
        case .refuse(let reason):
            closeButtonWindow(at: now)
            report(reason, at: now, into: &actions)
        case .admit(let other):
            closeButtonWindow(at: now)
            report(.admitted(other), at: now, into: &actions)
            let offers = pairing?.admit(other.key.fingerprint, at: now) ?? []
            perform(offers, at: now, into: &actions)
        }
    }

    private func buttonAdmission(_ pairing: Pairing, at now: Instant) -> ButtonAdmission {
        ButtonAdmission(pairing, requesting: pairingStatus?.awaitingAdmission.map(\.key) ?? [], at: now)
    }

    private mutating func closeButtonWindow(at now: Instant) {
        button.windowEndsAt = nil
        pairing?.setButtonMark(nil, at: now)
    }

    private mutating func report(_ event: ButtonEvent, at now: Instant, into actions: inout [Action]) {
        if event.isRefusal { button.refusalEndsAt = now.advanced(by: ButtonState.refusalTime) }
        actions.append(.log(.button(event)))
    }
}
