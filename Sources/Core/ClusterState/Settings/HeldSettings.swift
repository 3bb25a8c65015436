internal import Wire

/// The part of a restore that waits for the owner's confirmation, because it would disturb the cluster that the backup
/// came from. It includes secrets.
///
/// It is one hidden setting, written in the same change as the rest. So every node has it, it survives a restart, and
/// undoing that change removes it. The value is hexadecimal: the edits, the optional identity, and two flags.
public struct HeldSettings: Hashable, Sendable {
    /// The edits that the confirmation makes.
    public var edits: [SettingEdit]
    /// The identity under which the backup's cluster has leased its address.
    public var leaseIdentity: [UInt8]?
    /// Whether the restore itself has put the held names for certificates in force.
    public var hasAppliedNames: Bool
    /// Whether a confirmation that states no choice removes what the backup lacks.
    public var removesAdded: Bool

    /// The hidden setting.
    public static let key = SettingKey(["files", "restore"])
    /// `[https] names`
    public static let certificateNames = SettingKey(["https", "names"])

    /// Creates the value.
    public init(
        edits: [SettingEdit] = [], leaseIdentity: [UInt8]? = nil, hasAppliedNames: Bool = false,
        removesAdded: Bool = false
    ) {
        self.removesAdded = removesAdded
        (self.edits, self.leaseIdentity, self.hasAppliedNames) = (edits, leaseIdentity, hasAppliedNames)
    }

    /// Reads what waits on a node; nil if nothing does.
    public init?(_ store: SettingsStore) {
        self.init(value: store.shared.registers[Self.key]?.value ?? store.offer?.values[Self.key])
    }

    /// Decodes the hidden setting; nil if it is missing or malformed.
    public init?(value: String?) {
        guard let value else { return nil }
        let digits = value.dropFirst().dropLast().compactMap(\.hexDigitValue)
        var reader = ByteReader(
            stride(from: 1, to: digits.count, by: 2).map { UInt8(digits[$0 - 1] << 4 | digits[$0]) })
        do throws(DecodeError) {
            edits = try reader.readEdits()
            leaseIdentity = try reader.readOptional { (reader) throws(DecodeError) in
                Array(try reader.readBytes(LANIdentity.byteCount))
            }
        } catch {
            return nil
        }
        hasAppliedNames = (try? reader.readFlag()) ?? false
        removesAdded = (try? reader.readFlag()) ?? false
    }

    /// The value of the hidden setting; nil if nothing waits.
    public var value: String? {
        guard !edits.isEmpty || leaseIdentity != nil else { return nil }
        var writer = ByteWriter()
        writer.writeEdits(edits)
        writer.writeOptional(leaseIdentity) { $0.writeBytes($1) }
        writer.writeFlag(hasAppliedNames)
        writer.writeFlag(removesAdded)
        return "\"" + writer.bytes.map(\.hexadecimal).joined() + "\""
    }

    /// Whether no certificate may be ordered. The restored names are in force then, so that their certificate is
    /// served, and are held with the same value. Names that only the owner has set are never paused.
    public static func pausesOrders(in store: SettingsStore) -> Bool {
        HeldSettings(store)?.pausesOrders(of: store.values[certificateNames]) == true
    }

    /// Whether no certificate may be ordered while `[https] names` has this value.
    public func pausesOrders(of names: String?) -> Bool {
        hasAppliedNames && names != nil && edits.contains(SettingEdit(Self.certificateNames, to: names))
    }
}
