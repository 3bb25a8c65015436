internal import NIOCore

/// What clients send over HTTP/2.
extension HTTP2Connection {
    static let continuation = HTTP2Fields.encode([(":status", "100")])

    func begin(
        _ take: @Sendable (UploadBody) -> Void, _ head: RequestHead, _ request: Request, _ entry: AccessEntry?
    ) {
        let stream = request.stream
        let connection = NIOLoopBound(self, eventLoop: loop.eventLoop)
        let receiver = UploadReceiver(head.body, atMost: loop.settings.upload, on: loop.eventLoop) { answer in
            connection.eventLoop.execute { connection.value.answerUpload(answer, stream) }
        } whenTaken: {
            self.lastProgress = .now()
            self.pass(stream)
            self.advance()
        }
        guard let receiver else { return send(loop.responder.tooBusy, on: stream) }
        uploads[stream] = Taken(upload: receiver, entry: entry)
        if head.expectsContinue { session.send((Self.continuation, ByteBuffer()), on: stream, isWhole: false) }
        take(receiver.body)
        if request.isWhole { receive(ByteBuffer(), true, stream) }
    }

    /// What nobody wants is let go.
    func receive(_ content: ByteBuffer, _ isLast: Bool, _ stream: HTTP2StreamID) {
        if asking[stream] != nil {
            asking[stream]?.content.writeImmutableBuffer(content)
            if isLast { asking[stream]?.isLast = true }
            return
        }
        if apps[stream] != nil { return receiveForApp(content, isLast, stream) }
        guard uploads[stream] != nil else { return }
        uploads[stream]?.input.writeImmutableBuffer(content)
        if isLast { uploads[stream]?.upload.inputHasEnded = true }
        pass(stream)
    }

    /// Hands over what has come.
    private func pass(_ stream: HTTP2StreamID) {
        guard let upload = uploads[stream]?.upload, var input = uploads[stream]?.input else { return }
        uploads[stream]?.input = ByteBuffer()
        let progress = upload.take(&input)
        uploads[stream]?.input.writeBuffer(&input)
        if progress == .refused { reset(stream, .protocolError) }
        if progress == .isTooLarge {
            uploads[stream] = nil
            send(loop.responder.tooLarge, on: stream)
        }
    }

    private func answerUpload(_ answer: UploadAnswer, _ stream: HTTP2StreamID) {
        guard context != nil, let taken = uploads.removeValue(forKey: stream) else { return }
        let response = Response(answer)
        taken.upload.close()
        loop.log(taken.entry, response)
        send(response, on: stream)
        advance()
    }
}
