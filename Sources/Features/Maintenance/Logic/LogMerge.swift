internal import ControlAPI

/// Merges the logs of several nodes by time, although their clocks may differ by years.
struct LogMerge: Sendable {
    /// How far clocks that count as equal may be apart, in milliseconds.
    private static let clockTolerance: Int64 = 100

    private let limit: Int
    private var answeredCount = 0
    /// The latest lines, oldest first.
    private var lines: [LogLine] = []

    /// Creates an empty merge that keeps at most `limit` lines.
    init(limit: Int) { self.limit = limit }

    /// Adds the report of one node, whose contents aren't trusted.
    ///
    /// `asked` and `answered` are the local Unix times in milliseconds around the request. If the node's own time
    /// isn't between them, its lines are shifted to the local clock.
    mutating func add(_ report: LogReport, node: String, nodeID: String, asked: Int64, answered: Int64) {
        answeredCount += 1
        let theirs = report.nowMilliseconds
        let isInSync = theirs >= asked - Self.clockTolerance && theirs <= answered + Self.clockTolerance
        let shift = isInSync ? 0 : (asked + (answered - asked) / 2) &- theirs
        lines += report.lines.suffix(limit).map { line in
            LogLine(
                id: LogLine.sanitize(String(line.id.unicodeScalars.prefix(64))),
                timeMilliseconds: line.timeMilliseconds &+ shift, node: node, nodeID: nodeID, level: line.level,
                message: line.message)
        }
        // Lines of the same millisecond keep their order.
        let sorted = lines.enumerated().sorted {
            ($0.element.timeMilliseconds, $0.offset) < ($1.element.timeMilliseconds, $1.offset)
        }
        lines = sorted.suffix(limit).map(\.element)
    }

    /// Returns the merged report, with every message escaped.
    func report(missing: [NodeFailure], nowMilliseconds: Int64) -> LogReport {
        var lines = lines
        for index in lines.indices { lines[index].message = LogLine.sanitize(lines[index].message) }
        return LogReport(lines: lines, missing: missing, answeredCount: answeredCount, nowMilliseconds: nowMilliseconds)
    }
}

extension LogRequest {
    /// The maximum size of the messages in one node's reply, in bytes.
    static let maxBytesPerNode = 256 << 10

    /// Returns the latest lines that pass the filters, within the limits. `lines` are oldest first.
    func select(from lines: [LogLine], nowMilliseconds: Int64) -> [LogLine] {
        let wanted = text.flatMap { $0.isEmpty ? nil : $0.lowercased() }
        let earliest = maxAgeSeconds.map { nowMilliseconds - Int64($0) * 1000 } ?? .min
        var (selected, bytes) = ([LogLine](), 0)
        for line in lines.reversed() where line.timeMilliseconds >= earliest && line.level >= level ?? .debug {
            if let wanted, !line.message.lowercased().contains(wanted) { continue }
            bytes += line.message.utf8.count
            guard selected.count < limit ?? Self.defaultLimit, bytes <= Self.maxBytesPerNode else { break }
            selected.append(line)
        }
        return selected.reversed()
    }
}
