public import ClusterState
internal import Wire

/// The registers of a home's settings.
///
/// Each receipt is a hidden setting below `files.received`, in hexadecimal digits. It is written in the same change as
/// its value, so no node ever has one without the other.
public struct SettingRegisters: Sendable {
    private let values: SettingValues
    private let revisions: SettingRevisions
    private let shared: SharedSettings

    /// Has the ID of the home that has last finished joining. A home gets a new ID each time it joins.
    private static let joinedKey = SettingKey(SettingKey.receiptPrefix)
    /// Has the ID of the home from the end of its joining until it serves the other homes' sites.
    private static let firstCopyKey = SettingKey(SettingKey.homesPrefix + ["copying"])

    /// Reads the settings in force.
    public init(_ store: SettingsStore) {
        (values, revisions, shared) = (store.values, SettingRevisions(store), store.shared)
    }

    /// Whether the home with this ID has marked what it had before it joined.
    public func hasFinishedJoining(as home: HomeID) -> Bool { values[Self.joinedKey] == Self.joinedValue(home) }

    /// Whether this home, whose entry is given, still waits for its first sync. It gives nothing to others until then.
    public func isJoining(_ own: Home) -> Bool { own.hasJoined && !hasFinishedJoining(as: own.id) }

    /// Whether this home has joined, and may still serve what it had before. It must not attract visitors until then.
    public func awaitsFirstCopy(_ own: Home) -> Bool {
        isJoining(own) || values[Self.firstCopyKey] == Self.joinedValue(own.id)
    }

    /// Returns the edits that end the joining.
    public static func finishJoining(as home: HomeID) -> [SettingEdit] {
        [joinedKey, firstCopyKey].map { SettingEdit($0, to: joinedValue(home)) }
    }

    /// The edit that ends the wait for the first copy.
    public static var finishFirstCopy: SettingEdit { SettingEdit(firstCopyKey, to: nil) }

    /// Returns the registers of the settings that cross.
    public func registers(where crosses: (SettingKey) -> Bool) -> [SyncKey: SyncRegister] {
        let keys = revisions.keys.map { key in
            key.isReceipt ? SettingKey(Array(key.parts.dropFirst(SettingKey.receiptPrefix.count))) : key
        }
        var registers: [SyncKey: SyncRegister] = [:]
        for key in Set(keys) where !key.parts.isEmpty && crosses(key) {
            registers[.setting(key)] = register(of: key)
        }
        return registers
    }

    /// Whether a setting has a value that has come from another home.
    public func isReceived(_ key: SettingKey) -> Bool { receipt(of: key)?.stamp.isShared == true }

    /// Returns the home that has written a setting's value; nil if it has none, or if it was last changed here.
    public func author(of key: SettingKey) -> HomeID? {
        let register = register(of: key)
        guard register.value != nil, register.isAsReceived, let receipt = register.receipt, receipt.stamp.isShared
        else { return nil }
        return receipt.stamp.home
    }

    /// Returns the edits that store these updates and their receipts.
    public static func edits(for updates: [SyncUpdate]) -> [SettingEdit] {
        updates.flatMap { update -> [SettingEdit] in
            guard let key = update.key.setting else { return [] }
            var writer = ByteWriter()
            let receipt = update.receipt(revision: update.basis.revision)
            writer.writeSyncReceipt(receipt)
            writer.writeOrder(of: receipt)
            var edit = SettingEdit(key, to: update.entry.value?.text)
            edit.order = update.localOrder
            return (update.changesValue || edit.order != nil ? [edit] : []) + [
                SettingEdit(key.receipt, to: writer.hiddenValue)
            ]
        }
    }

    private func register(of key: SettingKey) -> SyncRegister {
        let order = shared.order(of: key)
        return SyncRegister(
            value: values[key].map(SyncValue.text), revision: revisions[key], receipt: receipt(of: key),
            order: order ?? shared.estimatedOrder(of: key), isEstimated: order == nil)
    }

    private func receipt(of key: SettingKey) -> SyncReceipt? {
        var reader = ByteReader(hiddenValue: values[key.receipt])
        guard var receipt = try? reader.readSyncReceipt(of: .setting(key)) else { return nil }
        reader.readOrder(into: &receipt)
        // The number of the change wasn't known when the receipt was encoded.
        receipt.revision = revisions[key.receipt]
        return receipt
    }

    private static func joinedValue(_ home: HomeID) -> String { "\"\(home)\"" }
}
