internal import LinuxPlatform
internal import ServiceLifecycle

/// Releases the memory of code that only startup needed.
struct StartupMemoryCleanup: Service {
    /// By then the site is served and the node has found its peers.
    private static let delay = Duration.seconds(15)

    func run() async throws {
        try? await cancelWhenGracefulShutdown {
            try await Task.sleep(for: Self.delay)
            TextSegment.evictPages()
        }
    }
}
