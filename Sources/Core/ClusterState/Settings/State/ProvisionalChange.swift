/// A change that is undone unless a person keeps it in time.
///
/// Its marker is a hidden setting with the same stamp, so every node that has the change also has its timeout. Each
/// of them undoes it on its own. Those undos are equal, so they merge into one.
public struct ProvisionalChange: Hashable, Sendable {
    /// The change in the history.
    public let change: SettingsChange
    /// How long a node waits after it has learned of the change.
    public let seconds: UInt16
    let marker: SettingKey

    /// Returns the edit that makes a proposal provisional. Each node has its own marker, so that concurrent changes
    /// don't overwrite each other's.
    public static func marker(author: String, seconds: UInt16) -> SettingEdit {
        SettingEdit(SettingKey(SettingKey.provisionalPrefix + [author]), to: "\"\(seconds)\"")
    }
}

extension SettingKey {
    static let provisionalPrefix = ["files", "provisional"]

    /// Whether the key is the marker of a ``ProvisionalChange``. The history leaves these keys out.
    public var isProvisionalMarker: Bool { parts.starts(with: Self.provisionalPrefix) }
}

extension ChangeStamp {
    /// The stamp with which a kept change is written again. It ranks directly above the change's automatic undo, so a
    /// node that was cut off and has undone the change can't take it back.
    public var kept: ChangeStamp {
        ChangeStamp(number: number, nonce: nonce &+ 1, source: source, author: author, time: time)
    }
}

extension SharedSettings {
    /// The changes that wait to be kept, newest first. One that later changes have overwritten entirely doesn't wait.
    public var provisionalChanges: [ProvisionalChange] {
        let changes = registers.compactMap { key, register -> ProvisionalChange? in
            guard key.isProvisionalMarker, register.stamp.source == .command,
                let seconds = register.value.flatMap({ UInt16($0.dropFirst().dropLast()) }),
                let change = history.first(where: { $0.stamp.isSameWrite(as: register.stamp) && $0.undoReason == nil }),
                change.differences.contains(where: { change.stamp.isSameWrite(as: stamp(of: $0.key)) })
            else { return nil }
            return ProvisionalChange(change: change, seconds: seconds, marker: key)
        }
        return changes.sorted { $0.change.stamp.position > $1.change.stamp.position }
    }

    /// The history for display. A kept change doesn't count as undone, even if a node that was cut off has undone it.
    public var effectiveHistory: [SettingsChange] {
        let nonces = Set(registers.values.map(\.stamp.nonce))
        return history.map { change in
            var change = change
            if nonces.contains(change.stamp.kept.nonce) { change.undoReason = nil }
            return change
        }
    }

    /// Makes a provisional change permanent, even if it has just been undone. Protections aren't written again, so that
    /// no page becomes public that an undo has made private.
    mutating func keep(_ provisional: ProvisionalChange) {
        let stamp = provisional.change.stamp.kept
        write(SettingEdit(provisional.marker, to: nil), stamp: stamp)
        for difference in provisional.change.differences where !difference.key.isProtection {
            write(SettingEdit(difference.key, to: difference.after), stamp: stamp)
        }
    }

    /// Undoes a provisional change, unless it has been kept or undone.
    mutating func expire(_ provisional: ProvisionalChange) {
        guard provisionalChanges.contains(provisional) else { return }
        let stamp = provisional.change.stamp
        undo(stamp.nonce, because: "\(stamp.author): nobody kept it within \(provisional.seconds) s")
    }
}
