internal import NIOCore

/// What clients send: its bytes pass by here, into a pipe.
extension ConnectionHandler {
    /// Has the body of a request taken by whoever wants it.
    func begin(
        _ take: @Sendable (UploadBody) -> Void, _ head: RequestHead, _ context: ChannelHandlerContext
    ) {
        let handler = NIOLoopBound(self, eventLoop: context.eventLoop)
        let receiver = UploadReceiver(head.body, atMost: loop.settings.upload, on: context.eventLoop) { answer in
            handler.eventLoop.execute { handler.value.answerUpload(answer) }
        } whenTaken: {
            if let upload = self.upload, let context = self.context { self.receive(upload, context) }
        }
        upload = receiver
        guard let receiver else { return send(loop.responder.tooBusy, to: head, context) }
        // Once it was told to go on, a client may send the body at any time.
        if head.expectsContinue, head.minorVersion > 0 { output.addContinue() }
        take(receiver.body)
    }

    /// Takes what has come, and reads on when that is with whoever wants it.
    func receive(_ upload: UploadReceiver, _ context: ChannelHandlerContext) {
        guard isOpen else { return }
        let progress = upload.take(&input)
        switch progress {
        case .isBusy, .hasAll: break
        case .needsInput where inputEnded: close(context)
        case .needsInput:
            waitingSince = .now()
            context.read()
        case .refused:
            self.upload = nil
            refuse(.badRequest(.body), context)
        case .isTooLarge:
            self.upload = nil
            loop.log(uploadEntry, loop.responder.tooLarge)
            add(loop.responder.tooLarge, "Connection: close\r\n", context)
            end(context, lingers: true)
        }
    }

    /// The answer is the last on its connection: what the client still sends has no reader any more.
    private func answerUpload(_ answer: UploadAnswer) {
        guard let upload, let context, isOpen else { return }
        self.upload = nil
        upload.close()
        let response = Response(answer)
        loop.log(uploadEntry, response)
        add(response, "Connection: close\r\n", context)
        end(context, lingers: !upload.hasEnded || input.readableBytes > 0)
    }

    /// The client is gone, or too slow.
    func endUpload() {
        let ended = upload
        upload = nil
        ended?.breakOff()
    }
}
