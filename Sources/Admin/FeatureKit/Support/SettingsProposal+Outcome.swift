package import ClusterState
internal import Glibc
internal import LinuxPlatform

extension SettingsProposal {
    /// Seconds since 1970; 0 if the clock isn't set.
    package static var now: UInt64 { WallClock.isSynchronized ? UInt64(max(0, Glibc.time(nil))) : 0 }
}

extension ProposalOutcome {
    /// What went wrong and what still applies, in full sentences; nil if the change is in force.
    package var problem: String? {
        switch self {
        case .applied: nil
        case .refused(let reason):
            "Nothing was changed, because the change can't work on \(reason.escapedWithPeriod)"
        case .undone(let reason):
            "The change was undone, and the old settings are back. On \(reason.escapedWithPeriod)"
        case .tooLarge:
            "Nothing was changed, because all settings together may have \(SharedSettings.maxByteCount >> 10) KB."
        case .notStored:
            "Nothing was changed, because this node can't write to its card. Free some space, or use another node."
        case .settingsLost:
            "Nothing was changed, because this node's stored settings are damaged. `bramble status` says what to do."
        case .interrupted:
            "This node stopped or joined another cluster during the change. `bramble config history` shows whether "
                + "it was made."
        }
    }
}
