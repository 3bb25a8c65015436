internal import FeatureKit
internal import LinuxPlatform
internal import ServiceLifecycle

/// Releases memory that would otherwise stay locked: code that is rarely used, and free heap pages.
struct MemoryCleanup: Service {
    /// By then the site is served and the node has found its peers.
    private static let startupDelay = Duration.seconds(15)
    private static let trimInterval = Duration.seconds(30)

    func run() async throws {
        try? await cancelWhenGracefulShutdown {
            try await Task.sleep(for: Self.startupDelay)
            repeat {
                TextSegment.trim()
                Heap.trim()
            } while await sleepUnlessCancelled(Self.trimInterval)
        }
    }
}
