internal import LinuxPlatform
internal import ServiceLifecycle

/// Gives back the memory that only the start needed.
struct StartupMemoryCleanup: Service {
    /// By then the site is served and the node has found the others.
    private static let delay = Duration.seconds(15)

    func run() async throws {
        try? await cancelWhenGracefulShutdown {
            try await Task.sleep(for: Self.delay)
            TextSegment.evictPages()
        }
    }
}
