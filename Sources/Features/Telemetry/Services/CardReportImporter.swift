internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform

/// Adds the report that `take-imager` has left in the data directory to the event log, once.
///
/// Ignored settings aren't problems, so they are events and not notices, which would light the lights.
enum CardReportImporter {
    private static let maxSize = 8192
    private static let maxLines = 20

    /// Records an event for each line of the report, if there is one, and removes it.
    static func run(directory: String, events: any EventSink) {
        let path = "\(directory)/card-report"
        guard let bytes = try? WholeFile.read(path, limit: maxSize) else { return }
        for line in String(decoding: bytes, as: UTF8.self).split(separator: "\n").prefix(maxLines) {
            events.record(.settings, String(line), level: .info)
        }
        unlink(path)
    }
}
