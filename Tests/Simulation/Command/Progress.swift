import Foundation
import Simulator

/// A progress line on standard error. It is rewritten in place on a terminal, and otherwise printed every 30 seconds.
struct Progress {
    private let total: UInt64
    private let isTerminal = isatty(STDERR_FILENO) != 0
    private var nextUpdate = ContinuousClock.now

    init(total: UInt64) { self.total = total }

    mutating func show(_ tally: CampaignTally) {
        guard ContinuousClock.now >= nextUpdate || tally.runs == Int(total) else { return }
        nextUpdate = .now + (isTerminal ? .milliseconds(200) : .seconds(30))
        // List the failed seeds, so that an interrupted run is still useful.
        let seeds = tally.failed.prefix(10).map { "\($0.seed)" } + (tally.failed.count > 10 ? ["…"] : [])
        let names = seeds.isEmpty ? "" : ": " + seeds.joined(separator: ", ")
        write("\(tally.runs) of \(total) seeds, \(tally.failed.count) failed\(names)")
    }

    func end() { if isTerminal { write("") } }

    private func write(_ text: String) {
        let line = isTerminal ? "\r\u{1B}[K" + text : text + "\n"
        FileHandle.standardError.write(Data(line.utf8))
    }
}
