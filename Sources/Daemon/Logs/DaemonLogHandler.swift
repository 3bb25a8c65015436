internal import Logging
internal import Settings
internal import Synchronization

/// The minimum log level, shared by all of the daemon's loggers so that a reload can change it.
final class LogThreshold: Sendable {
    private let current = Mutex(Logger.Level.info)

    /// The current minimum level.
    var level: Logger.Level { current.withLock { $0 } }

    /// Sets the configured level.
    func set(_ level: Configuration.Log.Level) {
        current.withLock { $0 = Logger.Level(rawValue: level.rawValue) ?? .info }
    }
}

/// The daemon's log backend. A logger without its own level uses the shared `LogThreshold`.
struct DaemonLogHandler: LogHandler {
    private let threshold: LogThreshold
    private let writer: LogWriter
    private var levelOverride: Logger.Level?
    var metadata: Logger.Metadata = [:]

    init(threshold: LogThreshold, writer: LogWriter) {
        self.threshold = threshold
        self.writer = writer
    }

    var logLevel: Logger.Level {
        get { levelOverride ?? threshold.level }
        set { levelOverride = newValue }
    }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        var details = metadata.merging(event.metadata ?? [:]) { _, later in later }
        if let error = event.error { details["error"] = "\(error)" }
        writer.add(.init(level: event.level, message: "\(event.message)", metadata: details))
    }
}
