internal import Wire

/// A log event about the node's button.
public enum ButtonEvent: Hashable, Sendable {
    /// The button was pressed, and the node waits for a press on another node.
    case pressed
    /// The node has admitted the one whose button was pressed, too.
    case admitted(Pairing.Candidate)
    /// No other node's button was pressed in time.
    case expired
    /// Several nodes request admission, so none was admitted.
    case severalAsking
    /// Both nodes are alone and have a site, so it is unclear which one should give up its settings.
    case bothHaveSites
    /// The configuration says `pairing = false`.
    case pairingDisabled
    /// The button was held to switch the machine off.
    case held
    /// The button was held during an update, which was ignored.
    case heldDuringUpdate
    /// The machine can't be switched off, for this reason.
    case powerOffFailed(String)
    /// The button has been down for `ButtonGestures.stuckTime`.
    case stuck

    /// Whether the person at the button didn't get what they asked for.
    public var isRefusal: Bool {
        switch self {
        case .pressed, .admitted, .held: false
        case .expired, .severalAsking, .bothHaveSites, .pairingDisabled, .heldDuringUpdate, .powerOffFailed, .stuck:
            true
        }
    }

    /// Whether the event needs the operator's attention.
    public var isWarning: Bool {
        if case .admitted(let other) = self { other.hasPrivatePages } else { isRefusal }
    }

    /// The message, in full sentences. `node` is the name of the button's node.
    public func text(node: String) -> String {
        let button = "The button of \(node)"
        switch self {
        case .pressed: return "\(button) was pressed. Press the other Pi's button within 30 seconds."
        case .admitted(let other):
            return "\(button) has let in \(other.name) (\(other.key.fingerprint))."
                + (other.hasPrivatePages ? " Its private pages become public, unless they are private here, too." : "")
        case .expired:
            return "\(button) was pressed, but no node has joined by it within 30 seconds. Press the buttons of one "
                + "member and one new Pi."
        case .severalAsking:
            return "\(button) has let nobody in, because several nodes ask to join. Switch the others off, or choose "
                + "one with `bramble admit`."
        case .bothHaveSites:
            return "\(button) has let nobody in, because both Pis are alone and have a site. Run `bramble admit` on "
                + "the one that keeps its settings."
        case .pairingDisabled: return "\(button) lets nobody in, because bramble.toml has `pairing = false`."
        case .held: return "\(button) was held to switch it off."
        case .heldDuringUpdate:
            return "\(button) was held during an update, so it stays on. Try again when the update is done."
        case .powerOffFailed(let reason): return "\(button) had no effect: \(reason)."
        case .stuck: return "\(button) seems to be stuck, and is ignored until it is released. Check it and its wires."
        }
    }
}
