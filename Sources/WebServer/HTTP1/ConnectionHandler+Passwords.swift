internal import NIOCore

/// Requests that wait until their password has been compared.
extension ConnectionHandler {
    /// The request stays in the input meanwhile, and is read again then.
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
