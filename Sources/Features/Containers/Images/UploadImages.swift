internal import ClusterState
internal import FeatureKit
internal import LinuxPlatform

/// The images in which uploaded projects were built lately. They stay in the store, as those in the settings do.
struct UploadImages: Codable {
    private struct Use: Codable {
        let image: String
        /// Counted from 1970.
        let day: UInt64
    }

    /// The last use of each image, oldest first.
    private var uses: [Use]

    static let key = "upload-images"
    private static let retentionDays: UInt64 = 30
    private static let maxCount = 4
    private static var today: UInt64 { WallClock.uncheckedMilliseconds / 86_400_000 }

    init(_ records: SharedRecords) { uses = records.value(Self.self, at: Self.key)?.uses ?? [] }

    var names: [String] { uses.filter { !Self.isExpired($0) }.map(\.image) }
    var expiredNames: [String] { uses.filter(Self.isExpired).map(\.image) }

    func adding(_ image: String) -> Self {
        var result = self
        result.uses = uses.filter { $0.image != image }.suffix(Self.maxCount - 1) + [Use(image: image, day: Self.today)]
        return result
    }

    private static func isExpired(_ use: Use) -> Bool { today - min(use.day, today) > retentionDays }
}
