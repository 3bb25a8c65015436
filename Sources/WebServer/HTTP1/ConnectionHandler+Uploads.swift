internal import NIOCore

/// What clients send: its bytes pass by here, into a pipe.
extension ConnectionHandler {
    /// Has the body of a request taken by whoever wants it.
    func startUpload(
        _ consumer: @Sendable (UploadBody) -> Void, _ head: RequestHead, _ context: ChannelHandlerContext
    ) {
        let handler = NIOLoopBound(self, eventLoop: context.eventLoop)
        let receiver = UploadReceiver(head.body, atMost: loop.settings.maxUploadSize, on: context.eventLoop) {
            response in
            handler.eventLoop.execute { handler.value.finishUpload(response) }
        } onWritable: {
            if let upload = self.upload, let context = self.context { self.feedUpload(upload, context) }
        }
        upload = receiver
        guard let receiver else { return send(loop.responder.tooBusy, to: head, context) }
        // Once it was told to go on, a client may send the body at any time.
        if head.expectsContinue, head.minorVersion > 0 { output.appendContinue() }
        consumer(receiver.body)
    }

    /// Takes what has come, and reads on when that is with whoever wants it.
    func feedUpload(_ upload: UploadReceiver, _ context: ChannelHandlerContext) {
        guard isOpen else { return }
        let progress = upload.consume(&input)
        switch progress {
        case .writePending, .finished: break
        case .needsInput where isInputClosed: close(context)
        case .needsInput:
            waitingSince = .now()
            context.read()
        case .malformed:
            self.upload = nil
            reject(.badRequest(.body), context)
        case .tooLarge:
            self.upload = nil
            loop.log(uploadLogEntry, loop.responder.uploadTooLarge)
            writeResponse(loop.responder.uploadTooLarge, "Connection: close\r\n", context)
            closeAfterWriting(context, lingers: true)
        }
    }

    /// The answer is the last on its connection: what the client still sends has no reader any more.
    private func finishUpload(_ uploadResponse: UploadResponse) {
        guard let upload, let context, isOpen else { return }
        self.upload = nil
        upload.close()
        let response = Response(uploadResponse)
        loop.log(uploadLogEntry, response)
        writeResponse(response, "Connection: close\r\n", context)
        closeAfterWriting(context, lingers: !upload.isBodyComplete || input.readableBytes > 0)
    }

    /// The client is gone, or too slow.
    func cancelUpload() {
        let cancelled = upload
        upload = nil
        cancelled?.cancel()
    }
}
