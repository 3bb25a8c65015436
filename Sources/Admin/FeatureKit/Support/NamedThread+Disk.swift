package import LinuxPlatform
internal import Outside

extension NamedThread<Void> {
    /// Runs `body` on a thread that uses the disk. `stop` must return once it has asked the body to end.
    ///
    /// Shutdown must not hang on an unresponsive SD card, so the thread and its unwritten data are abandoned three
    /// seconds after that.
    package static func runOnDisk(name: String, _ body: @escaping @Sendable () -> Void, stop: () async -> Void)
        async throws(SystemError)
    {
        let hasExited = LatestValue(false)
        _ = try NamedThread(name: name) {
            body()
            hasExited.publish(true)
        }
        await stop()
        // Wait in a new task, because this one may have been cancelled.
        _ = await Task { await Timeout.run(.seconds(3)) { await hasExited.values().contains(true) } }.value
    }
}
