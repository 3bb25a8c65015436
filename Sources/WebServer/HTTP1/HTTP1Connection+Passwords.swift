internal import NIOCore

/// Suspends a request while its password is verified off the event loop.
extension HTTP1Connection {
    /// Starts the verification. The request stays in `input` and is parsed again when the result arrives.
    func verifyPassword(_ check: PasswordCheck, _ context: ChannelHandlerContext) {
        isVerifyingPassword = true
        let handler = NIOLoopBound(self, eventLoop: context.eventLoop)
        loop.responder.privatePages.verifier.verify(check) { result in
            let completed = CompletedPasswordCheck(check: check, result: result)
            handler.eventLoop.execute { handler.value.resumeAfterPasswordCheck(completed) }
        }
    }

    private func resumeAfterPasswordCheck(_ completed: CompletedPasswordCheck) {
        isVerifyingPassword = false
        self.completedPasswordCheck = completed
        if isOpen, let context { processInput(context) }
    }
}
