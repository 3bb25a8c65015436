internal import NIOCore

/// Requests that wait for password verification or for their site.
extension HTTP1Connection {
    /// Suspends the current request. It stays in `input` and is parsed again afterwards.
    func suspend(for suspension: RequestSuspension) {
        isSuspended = true
        suspension.wait(on: loop) { [self] completedCheck in
            (isSuspended, completedPasswordCheck) = (false, completedCheck)
            if isOpen, let context { processInput(context) }
        }
    }
}
