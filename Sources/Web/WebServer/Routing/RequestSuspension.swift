internal import NIOCore

/// What a request waits for before it is routed again.
enum RequestSuspension {
    /// The verification of its password, off the event loop.
    case password(PasswordCheck)
    /// A site that is about to become available.
    case site

    private static let sitePollInterval = TimeAmount.milliseconds(20)

    /// Calls `resume` on the event loop when the wait is over.
    func wait(on loop: EventLoopState, then resume: @escaping (CompletedPasswordCheck?) -> Void) {
        let resume = NIOLoopBound(resume, eventLoop: loop.eventLoop)
        switch self {
        case .password(let check):
            loop.responder.privatePages.verifier.verify(check) { result in
                resume.eventLoop.execute { resume.value(CompletedPasswordCheck(check: check, result: result)) }
            }
        case .site: loop.eventLoop.scheduleTask(in: Self.sitePollInterval) { resume.value(nil) }
        }
    }
}
