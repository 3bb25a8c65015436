internal import NIOCore

/// Requests that wait for password verification.
extension HTTP2Connection {
    /// Verifies a password asynchronously. The request's body is buffered meanwhile.
    func verifyPassword(_ query: PasswordCheck, _ request: Request) {
        awaitingPassword[request.stream] = (ByteBuffer(), false)
        let connection = NIOLoopBound(self, eventLoop: loop.eventLoop)
        loop.responder.privatePages.verifier.verify(query) { verdict in
            let checked = CompletedPasswordCheck(check: query, result: verdict)
            connection.eventLoop.execute { connection.value.resumeRequest(request, checked) }
        }
    }

    /// Responds to a request after its password check, unless the stream or the connection has closed.
    private func resumeRequest(_ request: Request, _ checked: CompletedPasswordCheck) {
        guard let held = awaitingPassword.removeValue(forKey: request.stream), context != nil else { return }
        lastProgress = .now()
        respond(request, checked)
        if held.content.readableBytes > 0 || held.isLast { receiveBody(held.content, held.isLast, request.stream) }
        processIO()
    }
}
