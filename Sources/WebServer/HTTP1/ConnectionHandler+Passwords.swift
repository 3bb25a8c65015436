internal import NIOCore

/// Requests that wait until their password has been compared.
extension ConnectionHandler {
    /// The request stays in the input meanwhile, and is read again then.
    func ask(_ question: PasswordQuestion, _ context: ChannelHandlerContext) {
        isAsking = true
        let handler = NIOLoopBound(self, eventLoop: context.eventLoop)
        loop.responder.privatePages.passwords.ask(question) { verdict in
            let checked = CheckedPassword(question: question, verdict: verdict)
            handler.eventLoop.execute { handler.value.goOn(checked) }
        }
    }

    private func goOn(_ checked: CheckedPassword) {
        isAsking = false
        self.checked = checked
        if isOpen, let context { advance(context) }
    }
}
