public import Wire

extension Issuance.Account: RecordValue {
    /// The first word of the records' names.
    public static let kind = "acme"
    /// Decodes the account.
    public init(from reader: inout ByteReader) throws(DecodeError) { self = try reader.account() }
    /// Encodes the account.
    public func write(to writer: inout ByteWriter) { writer.account(self) }
}

extension Issuance.Order: RecordValue {
    /// The first word of the records' names.
    public static let kind = "acme"
    /// Decodes the order.
    public init(from reader: inout ByteReader) throws(DecodeError) { self = try reader.order() }
    /// Encodes the order.
    public func write(to writer: inout ByteWriter) { writer.order(self) }
}

extension Issuance.IssuedCertificate: RecordValue {
    /// The first word of the records' names.
    public static let kind = "acme"
    /// Decodes the certificate.
    public init(from reader: inout ByteReader) throws(DecodeError) { self = try reader.issued() }
    /// Encodes the certificate.
    public func write(to writer: inout ByteWriter) { writer.issued(self) }
}

extension IssuanceHistory: RecordValue {
    /// The first word of the records' names.
    public static let kind = "acme"
    /// Decodes the history.
    public init(from reader: inout ByteReader) throws(DecodeError) { self = try reader.issuanceHistory() }
    /// Encodes the history.
    public func write(to writer: inout ByteWriter) { writer.issuanceHistory(self) }
}

/// The encoding of the certificate records. A newer version may append fields to each.
extension ByteWriter {
    /// Writes a string of up to 65,535 bytes. URLs can be longer than `writeString` allows.
    private mutating func text(_ text: String) { blob(Array(text.utf8)) }

    /// Writes bytes after a 16-bit length, truncating them to 65,535.
    private mutating func blob(_ bytes: [UInt8]) {
        let truncated = bytes.prefix(Int(UInt16.max))
        writeInteger(UInt16(truncated.count))
        writeBytes(truncated)
    }

    private mutating func texts(_ texts: [String]) {
        writeInteger(UInt16(clamping: texts.count))
        for text in texts.prefix(Int(UInt16.max)) { self.text(text) }
    }

    private mutating func time(_ time: Int64) { writeInteger(UInt64(bitPattern: time)) }

    private mutating func spec(_ spec: CertificateSpec) {
        text(spec.directoryURL)
        texts(spec.names)
    }

    fileprivate mutating func account(_ account: Issuance.Account) {
        text(account.directoryURL)
        blob(account.key)
        text(account.url)
    }

    fileprivate mutating func order(_ order: Issuance.Order) {
        spec(order.spec)
        text(order.url)
        blob(order.key)
        texts(order.tokens)
        text(order.thumbprint)
        texts(order.names)
    }

    fileprivate mutating func issued(_ issued: Issuance.IssuedCertificate) {
        spec(issued.spec)
        time(issued.validity.lowerBound)
        time(issued.validity.upperBound)
        blob(issued.chain)
        blob(issued.key)
        texts(issued.names)
    }

    fileprivate mutating func issuanceHistory(_ history: IssuanceHistory) {
        spec(history.spec)
        writeOptional(history.failure) { writer, failure in
            writer.writeInteger(failure.reason.rawValue)
            writer.text(failure.detail)
            writer.time(failure.time)
            writer.time(failure.retryAt)
            writer.writeInteger(UInt16(clamping: failure.count))
        }
        writeInteger(UInt8(clamping: history.successes.count))
        for success in history.successes.prefix(Int(UInt8.max)) { time(success) }
        writeInteger(UInt16(clamping: history.failedNames.count))
        for failed in history.failedNames.prefix(Int(UInt16.max)) {
            text(failed.name)
            writeInteger(failed.reason.rawValue)
            text(failed.detail)
        }
        writeInteger(history.nextOrder.rawValue)
        writeOptional(history.renewalInfo) { writer, renewal in
            writer.writeInteger(renewal.certificateChecksum)
            writer.writeOptional(renewal.renewAt) { $0.time($1) }
            writer.time(renewal.nextCheck)
        }
    }
}

extension ByteReader {
    private mutating func text() throws(DecodeError) -> String { String(decoding: try blob(), as: UTF8.self) }

    private mutating func blob() throws(DecodeError) -> [UInt8] {
        let count = try readInteger(UInt16.self)
        return Array(try readBytes(Int(count)))
    }

    private mutating func texts() throws(DecodeError) -> [String] {
        var texts: [String] = []
        for _ in 0..<(try readInteger(UInt16.self)) { texts.append(try text()) }
        return texts
    }

    private mutating func time() throws(DecodeError) -> Int64 { Int64(bitPattern: try readInteger(UInt64.self)) }

    private mutating func spec() throws(DecodeError) -> CertificateSpec {
        CertificateSpec(directoryURL: try text(), names: try texts())
    }

    fileprivate mutating func account() throws(DecodeError) -> Issuance.Account {
        Issuance.Account(directoryURL: try text(), key: try blob(), url: try text())
    }

    fileprivate mutating func order() throws(DecodeError) -> Issuance.Order {
        Issuance.Order(
            spec: try spec(), url: try text(), key: try blob(), tokens: try texts(), thumbprint: try text(),
            names: readableBytes > 0 ? try texts() : nil)
    }

    fileprivate mutating func issued() throws(DecodeError) -> Issuance.IssuedCertificate {
        let spec = try spec()
        let (start, end) = (try time(), try time())
        guard start < end else { throw .badValue }
        return Issuance.IssuedCertificate(
            spec: spec, validity: start..<end, chain: try blob(), key: try blob(),
            names: readableBytes > 0 ? try texts() : nil)
    }

    fileprivate mutating func issuanceHistory() throws(DecodeError) -> IssuanceHistory {
        var history = IssuanceHistory(spec: try spec())
        history.failure = try readOptional { (reader) throws(DecodeError) in
            // An unknown reason from a newer version still counts as a failure.
            let reason = IssuanceFailure(rawValue: try reader.readInteger()) ?? .other
            return IssuanceHistory.Failure(
                reason: reason, detail: try reader.text(), time: try reader.time(), retryAt: try reader.time(),
                count: Int(try reader.readInteger(UInt16.self)))
        }
        for _ in 0..<(try readInteger(UInt8.self)) { history.successes.append(try time()) }
        // Records from older versions end here.
        guard readableBytes > 0 else { return history }
        for _ in 0..<(try readInteger(UInt16.self)) {
            history.failedNames.append(
                FailedName(try text(), IssuanceFailure(rawValue: try readInteger()) ?? .other, detail: try text()))
        }
        history.nextOrder = IssuanceHistory.NextOrder(rawValue: try readInteger()) ?? .whenDue
        history.renewalInfo = try readOptional { (reader) throws(DecodeError) in
            IssuanceHistory.RenewalInfo(
                certificateChecksum: try reader.readInteger(),
                renewAt: try reader.readOptional { (reader) throws(DecodeError) in try reader.time() },
                nextCheck: try reader.time())
        }
        return history
    }
}
