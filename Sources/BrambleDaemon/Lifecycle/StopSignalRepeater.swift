internal import Glibc
internal import UnixSignals

/// Repeats SIGTERM or SIGINT until the daemon exits.
///
/// A service group ignores these signals once it is cancelled, so one that arrives before the next group runs is lost.
struct StopSignalRepeater {
    private static let interval = Duration.seconds(1)

    private var task: Task<Void, Never>?

    /// Starts to watch for the signals, unless it already does.
    mutating func start() async {
        guard task == nil else { return }
        let signals = await UnixSignalsSequence(trapping: .sigterm, .sigint)
        task = Task {
            for await _ in signals {
                guard await sleepUnlessCancelled(Self.interval) else { return }
                // This loop receives it, too.
                kill(getpid(), SIGTERM)
            }
        }
    }

    func stop() { task?.cancel() }
}
