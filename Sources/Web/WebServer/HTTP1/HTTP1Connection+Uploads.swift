internal import HTTPCore
internal import NIOCore

/// Uploads: streams the request body into a pipe.
extension HTTP1Connection {
    /// Starts streaming the request body to `consumer`.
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
        guard let receiver else { return send(loop.responder.tooBusyResponse, to: head, context) }
        // After `100 Continue`, the client may send the body at any time.
        if head.expectsContinue, head.minorVersion > 0 { output.appendContinue(to: context) }
        consumer(receiver.body)
    }

    /// Forwards the buffered input to the upload, and reads more once the pipe has accepted it.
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
            loop.log(uploadLogEntry, loop.responder.uploadTooLargeResponse)
            writeResponse(loop.responder.uploadTooLargeResponse, "Connection: close\r\n", context)
            closeAfterWriting(context, lingers: true)
        }
    }

    /// Sends the upload's response and closes the connection, because nothing reads the rest of the body.
    private func finishUpload(_ uploadResponse: UploadResponse) {
        guard let upload, let context, isOpen else { return }
        self.upload = nil
        upload.close()
        let response = Response(uploadResponse)
        loop.log(uploadLogEntry, response)
        writeResponse(response, "Connection: close\r\n", context)
        closeAfterWriting(context, lingers: !upload.isBodyComplete || input.readableBytes > 0)
    }

    /// Cancels the upload because the client has disconnected or timed out.
    func cancelUpload() {
        let cancelled = upload
        upload = nil
        cancelled?.cancel()
    }
}
