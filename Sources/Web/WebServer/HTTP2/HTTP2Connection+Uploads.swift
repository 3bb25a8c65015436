internal import HTTPCore
internal import NIOCore

/// Request bodies and uploads.
extension HTTP2Connection {
    /// The header block of a `100 Continue` response.
    static let continueHeaderBlock = HPACKResponseEncoder.encode([(":status", "100")])

    /// Starts streaming the request body to `consumer`.
    func startUpload(
        _ consumer: @Sendable (UploadBody) -> Void, _ head: RequestHead, _ request: Request, _ entry: AccessLogEntry?
    ) {
        let stream = request.stream
        let connection = NIOLoopBound(self, eventLoop: loop.eventLoop)
        let receiver = UploadReceiver(head.body, atMost: loop.settings.maxUploadSize, on: loop.eventLoop) { response in
            connection.eventLoop.execute { connection.value.finishUpload(response, stream) }
        } onWritable: {
            self.lastProgress = .now()
            self.deliverUploadData(stream)
            self.processIO()
        }
        guard let receiver else { return send(loop.responder.tooBusyResponse, on: stream) }
        uploads[stream] = PendingUpload(receiver: receiver, logEntry: entry)
        if head.expectsContinue {
            session.sendHeaders((Self.continueHeaderBlock, ByteBuffer()), on: stream, endStream: false)
        }
        consumer(receiver.body)
        if request.endStream { receiveBody(ByteBuffer(), true, stream) }
    }

    /// Passes request body data to the stream's consumer, or discards it if there is none.
    func receiveBody(_ content: ByteBuffer, _ isLast: Bool, _ stream: HTTP2StreamID) {
        if suspendedStreams[stream] != nil {
            suspendedStreams[stream]?.content.writeImmutableBuffer(content)
            if isLast { suspendedStreams[stream]?.isLast = true }
            return
        }
        if proxiedStreams[stream] != nil { return receiveProxiedRequestBody(content, isLast: isLast, on: stream) }
        guard uploads[stream] != nil else { return }
        uploads[stream]?.input.writeImmutableBuffer(content)
        if isLast { uploads[stream]?.receiver.isInputClosed = true }
        deliverUploadData(stream)
    }

    /// Passes the buffered request body to the upload's receiver.
    private func deliverUploadData(_ stream: HTTP2StreamID) {
        guard let upload = uploads[stream]?.receiver, var input = uploads[stream]?.input else { return }
        uploads[stream]?.input = ByteBuffer()
        let progress = upload.consume(&input)
        uploads[stream]?.input.writeBuffer(&input)
        if progress == .malformed { reset(stream, .protocolError) }
        if progress == .tooLarge {
            uploads[stream] = nil
            send(loop.responder.uploadTooLargeResponse, on: stream)
        }
    }

    private func finishUpload(_ uploadResponse: UploadResponse, _ stream: HTTP2StreamID) {
        guard context != nil, let pending = uploads.removeValue(forKey: stream) else { return }
        let response = Response(uploadResponse)
        pending.receiver.close()
        loop.log(pending.logEntry, response)
        send(response, on: stream)
        processIO()
    }
}
