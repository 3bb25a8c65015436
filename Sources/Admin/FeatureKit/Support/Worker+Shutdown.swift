package import LinuxPlatform
internal import Outside

extension Worker {
    /// Waits for a worker that has been asked to stop.
    ///
    /// Shutdown must not hang, for example on an unresponsive SD card. So the worker and its unwritten data are abandoned
    /// after three seconds.
    package func exitedOrAbandoned() async {
        // Wait in a new task, because this one may have been cancelled.
        _ = await Task { await Timeout.run(.seconds(3)) { await self.exited() } }.value
    }
}
