internal import Wire

/// A setting's last write, with its place in the order of changes.
///
/// Older versions order writes by their number, and drop fields that they don't know. So the ``CausalStamp`` is the value
/// of a hidden sibling setting from the same change, and a winner with the lower number gets a higher one.
struct OrderedWrite: Equatable {
    var register: SharedSettings.Register
    /// The register of ``SettingKey/sibling``. After a write by an older version, it belongs to an earlier change.
    var sibling: SharedSettings.Register?

    /// The place of the write; nil if it is from an older version or from a first file.
    var order: CausalStamp? {
        let stamp = register.stamp
        guard stamp.source != .firstFile, let nonce = sibling?.stamp.nonce else { return nil }
        if stamp.nonce == nonce &+ 1 { return sibling?.order?.advanced(by: .keep) }
        guard stamp.nonce == nonce else { return nil }
        return stamp.source == .automaticUndo ? sibling?.order?.advanced(by: .undo) : sibling?.order
    }

    /// The place of the write, from its wall time if it has none.
    var estimatedOrder: CausalStamp {
        let stamp = register.stamp
        return order
            ?? HybridClock(legacyNumber: stamp.number, seconds: stamp.source == .firstFile ? 0 : stamp.time)
            .stamp(after: [sibling?.order].compactMap { $0 })
    }

    /// Returns the later of two writes, under a number with which older versions choose it too.
    func merging(_ other: OrderedWrite) -> OrderedWrite {
        var merged = self
        merged.register.merge(other.register)
        if let theirs = other.sibling { if merged.sibling?.merge(theirs) == nil { merged.sibling = theirs } }
        let (low, high) = register.stamp.rank < other.register.stamp.rank ? (self, other) : (other, self)
        guard low.register.stamp.rank != high.register.stamp.rank, low.isLater(than: high) else { return merged }
        (merged.register.stamp, merged.register.lastWritten) = (low.register.stamp, low.register.lastWritten)
        merged.sibling = low.order == nil ? .init(low.estimatedOrder, stamp: low.register.stamp) : low.sibling
        let number = high.register.stamp.number + 1
        merged.register.stamp.number = number
        merged.sibling?.stamp.number = number
        return merged
    }

    /// Whether this write wins although the other one has the higher number.
    private func isLater(than other: OrderedWrite) -> Bool {
        guard register.stamp.source != .firstFile else { return false }
        return switch (order, other.order) {
        case (nil, nil): false
        // An older version has met the other write, so the numbers are right.
        case (nil, _) where sibling?.lastWritten == other.sibling?.lastWritten: false
        default: estimatedOrder.time > other.estimatedOrder.time
        }
    }
}

extension SharedSettings.Register {
    /// Creates a sibling.
    init(_ order: CausalStamp, stamp: ChangeStamp) {
        var writer = ByteWriter()
        order.write(to: &writer)
        self.init(stamp: stamp, lastWritten: writer.hiddenValue)
    }

    /// The value of a sibling.
    var order: CausalStamp? {
        var reader = ByteReader(hiddenValue: lastWritten)
        return try? CausalStamp(from: &reader)
    }
}

extension SettingKey {
    /// Older versions keep everything below ``homesPrefix`` out of the history, of displays and of other homes.
    private static let siblingPrefix = homesPrefix + ["order"]

    /// The key of the hidden setting with the place of this one's last write.
    var sibling: SettingKey { SettingKey(Self.siblingPrefix + parts) }

    var isSibling: Bool { parts.starts(with: Self.siblingPrefix) }

    /// Whether a node creates the value when there is none. One that was off must not replace the cluster's that way.
    var isGenerated: Bool { isHomeEntry || isDeployKey || isHostKey || isBackupEntry }
}
