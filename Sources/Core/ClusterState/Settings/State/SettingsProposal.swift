public import Wire

/// What a node last read from its `bramble.toml`. Later edits of the file are detected against it.
public struct FileBaseline: Hashable, Sendable {
    /// The file's cluster settings.
    public var values: SettingValues
    /// The hash of the file's private pages, as nodes of older versions gossip it; nil if it has none.
    public var protectionHash: UInt32?

    /// Creates a baseline.
    public init(_ values: SettingValues = [:], protectionHash: UInt32? = nil) {
        (self.values, self.protectionHash) = (values, protectionHash)
    }
}

/// A change that a person wants, before the nodes have checked it.
public struct SettingsProposal: Hashable, Sendable {
    /// The settings to write.
    public var edits: [SettingEdit]
    /// Whether the change comes from a command or from the file.
    public var source: ChangeStamp.Source
    /// Seconds since 1970; 0 if the clock isn't set.
    public var time: UInt64
    /// The new baseline, which is stored in the same write as the change; nil to keep the old one.
    public var baseline: FileBaseline?
    /// Whether the person gives up private pages that this node knows to be missing.
    public var acceptsMissingProtection = false
    /// The name of the linked home that the change comes from, for the history; nil for a change on this node.
    public var author: String?
    /// The releases that the linked home serves. A protection that it removes stays closed in all others.
    public var authorReleases: Set<ClosedPages.Release> = []
    /// The provisional change to keep, in place of edits.
    public var keptChange: ProvisionalChange?

    /// Whether a damaged store takes the change, because it links to a home or comes from one. The store stays damaged.
    var isAllowedWhileDamaged: Bool { author != nil || !edits.isEmpty && edits.allSatisfy(\.key.isHomeEntry) }

    /// Creates a proposal.
    public init(_ edits: [SettingEdit], source: ChangeStamp.Source, time: UInt64 = 0, baseline: FileBaseline? = nil) {
        (self.edits, self.source, self.time, self.baseline) = (edits, source, time, baseline)
    }
}

/// How a proposal ended.
public enum ProposalOutcome: Hashable, Sendable {
    /// The change is stored and in force here and on the `confirmed` peers. `number` is nil if no value changed.
    case applied(number: UInt64?, confirmed: Set<NodeID>)
    /// A node's check failed, and nothing changed. The reason starts with that node's name.
    case refused(reason: String)
    /// The change made a node worse off, and the old values are back. The reason starts with that node's name.
    case undone(reason: String)
    /// The settings would exceed ``SharedSettings/maxByteCount``.
    case tooLarge
    /// This node can't write to its disk.
    case notStored
    /// This node's stored settings are damaged, and no peer has replaced them yet.
    case settingsLost
    /// This node joined another cluster meanwhile, or is stopping. The change may or may not be in force.
    case interrupted
}
