internal import NIOCore

/// Requests that wait for password verification or for their site.
extension HTTP2Connection {
    /// Suspends a request. Its body is buffered meanwhile.
    func suspend(_ request: Request, for suspension: RequestSuspension) {
        suspendedStreams[request.stream] = (ByteBuffer(), false)
        suspension.wait(on: loop) { self.resumeRequest(request, $0) }
    }

    /// Responds to a suspended request, unless the stream or the connection has closed.
    private func resumeRequest(_ request: Request, _ completedCheck: CompletedPasswordCheck?) {
        guard let buffered = suspendedStreams.removeValue(forKey: request.stream), context != nil else { return }
        lastProgress = .now()
        respond(request, completedCheck)
        if buffered.content.readableBytes > 0 || buffered.isLast {
            receiveBody(buffered.content, buffered.isLast, request.stream)
        }
        processIO()
    }
}
