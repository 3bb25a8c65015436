internal import Wire

/// What the root helper's `status` says about a card's two slots.
public struct SlotStatus: Hashable, Sendable {
    /// The maximum length of ``compatible`` in bytes.
    public static let maxCompatibleLength = 100

    /// The running system.
    public let version: SystemVersion
    /// The card's hardware, as RAUC names it.
    public let compatible: String
    /// Whether the running system is not confirmed yet, so that a restart goes back to the other one.
    public let isTrial: Bool
    /// The complete system in the other slot, if there is one.
    public let other: SystemVersion?
    /// The version of the last trial, if that ended without a confirmation.
    public let failed: SystemVersion?

    /// Creates a status. `compatible` is truncated to ``maxCompatibleLength``.
    public init(
        version: SystemVersion, compatible: String, isTrial: Bool = false, other: SystemVersion? = nil,
        failed: SystemVersion? = nil
    ) {
        (self.version, self.isTrial, self.other, self.failed) = (version, isTrial, other, failed)
        self.compatible = compatible.clipped(to: Self.maxCompatibleLength)
    }

    /// The system that a rollback starts. A newer one in the other slot has failed or was never tried.
    public var fallback: SystemVersion? { other.flatMap { $0 < version ? $0 : nil } }

    init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(
            version: try SystemVersion(from: &reader), compatible: try reader.readString(),
            isTrial: try reader.readFlag(), other: try reader.readVersion(), failed: try reader.readVersion())
    }

    func write(to writer: inout ByteWriter) {
        writer.writeString(version.text)
        writer.writeString(compatible)
        writer.writeFlag(isTrial)
        writer.writeVersion(other)
        writer.writeVersion(failed)
    }
}
