internal import NIOCore

/// Requests that wait for password verification.
extension HTTP2Connection {
    /// Verifies a password asynchronously. The request's body is buffered meanwhile.
    func verifyPassword(_ check: PasswordCheck, _ request: Request) {
        streamsAwaitingPassword[request.stream] = (ByteBuffer(), false)
        let connection = NIOLoopBound(self, eventLoop: loop.eventLoop)
        loop.responder.privatePages.verifier.verify(check) { result in
            let completedCheck = CompletedPasswordCheck(check: check, result: result)
            connection.eventLoop.execute { connection.value.resumeRequest(request, completedCheck) }
        }
    }

    /// Responds to a request after its password check, unless the stream or the connection has closed.
    private func resumeRequest(_ request: Request, _ completedCheck: CompletedPasswordCheck) {
        guard let buffered = streamsAwaitingPassword.removeValue(forKey: request.stream), context != nil else { return }
        lastProgress = .now()
        respond(request, completedCheck)
        if buffered.content.readableBytes > 0 || buffered.isLast {
            receiveBody(buffered.content, buffered.isLast, request.stream)
        }
        processIO()
    }
}
