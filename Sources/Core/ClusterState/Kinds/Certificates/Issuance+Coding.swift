public import Wire

// The encoding of the certificate records. A newer version may append fields to each.

extension Issuance.Account: RecordValue {
    /// The first word of the records' names.
    public static let kind = "acme"

    /// Decodes the account.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(
            directoryURL: try reader.readLongString(), key: try reader.readBlob(), url: try reader.readLongString())
    }

    /// Encodes the account.
    public func write(to writer: inout ByteWriter) {
        writer.writeLongString(directoryURL)
        writer.writeBlob(key)
        writer.writeLongString(url)
    }
}

extension Issuance.Order: RecordValue {
    /// The first word of the records' names.
    public static let kind = "acme"

    /// Decodes the order.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(
            spec: try reader.readSpec(), url: try reader.readLongString(), key: try reader.readBlob(),
            tokens: try reader.readStrings(), thumbprint: try reader.readLongString(),
            names: reader.readableBytes > 0 ? try reader.readStrings() : nil)
    }

    /// Encodes the order.
    public func write(to writer: inout ByteWriter) {
        writer.writeSpec(spec)
        writer.writeLongString(url)
        writer.writeBlob(key)
        writer.writeStrings(tokens)
        writer.writeLongString(thumbprint)
        writer.writeStrings(names)
    }
}

extension Issuance.IssuedCertificate: RecordValue {
    /// The first word of the records' names.
    public static let kind = "acme"

    /// Decodes the certificate.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        let spec = try reader.readSpec()
        let (start, end) = (try reader.readTime(), try reader.readTime())
        guard start < end else { throw .badValue }
        self.init(
            spec: spec, validity: start..<end, chain: try reader.readBlob(), key: try reader.readBlob(),
            names: reader.readableBytes > 0 ? try reader.readStrings() : nil)
    }

    /// Encodes the certificate.
    public func write(to writer: inout ByteWriter) {
        writer.writeSpec(spec)
        writer.writeTime(validity.lowerBound)
        writer.writeTime(validity.upperBound)
        writer.writeBlob(chain)
        writer.writeBlob(key)
        writer.writeStrings(names)
    }
}

extension IssuanceHistory: RecordValue {
    /// The first word of the records' names.
    public static let kind = "acme"

    /// Decodes the history.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(spec: try reader.readSpec())
        failure = try reader.readOptional { (reader) throws(DecodeError) in
            // An unknown reason from a newer version still counts as a failure.
            let reason = IssuanceFailure(rawValue: try reader.readInteger()) ?? .other
            return Failure(
                reason: reason, detail: try reader.readLongString(), time: try reader.readTime(),
                retryAt: try reader.readTime(), count: Int(try reader.readInteger(UInt16.self)))
        }
        for _ in 0..<(try reader.readInteger(UInt8.self)) { successes.append(try reader.readTime()) }
        // Records from older versions end here.
        guard reader.readableBytes > 0 else { return }
        for _ in 0..<(try reader.readInteger(UInt16.self)) {
            let name = try reader.readLongString()
            let reason = IssuanceFailure(rawValue: try reader.readInteger()) ?? .other
            failedNames.append(FailedName(name, reason, detail: try reader.readLongString()))
        }
        nextOrder = NextOrder(rawValue: try reader.readInteger()) ?? .whenDue
        renewalInfo = try reader.readOptional { (reader) throws(DecodeError) in
            RenewalInfo(
                certificateChecksum: try reader.readInteger(),
                renewAt: try reader.readOptional { (reader) throws(DecodeError) in try reader.readTime() },
                nextCheck: try reader.readTime())
        }
    }

    /// Encodes the history.
    public func write(to writer: inout ByteWriter) {
        writer.writeSpec(spec)
        writer.writeOptional(failure) { writer, failure in
            writer.writeInteger(failure.reason.rawValue)
            writer.writeLongString(failure.detail)
            writer.writeTime(failure.time)
            writer.writeTime(failure.retryAt)
            writer.writeInteger(UInt16(clamping: failure.count))
        }
        writer.writeInteger(UInt8(clamping: successes.count))
        for success in successes.prefix(Int(UInt8.max)) { writer.writeTime(success) }
        writer.writeInteger(UInt16(clamping: failedNames.count))
        for failed in failedNames.prefix(Int(UInt16.max)) {
            writer.writeLongString(failed.name)
            writer.writeInteger(failed.reason.rawValue)
            writer.writeLongString(failed.detail)
        }
        writer.writeInteger(nextOrder.rawValue)
        writer.writeOptional(renewalInfo) { writer, renewal in
            writer.writeInteger(renewal.certificateChecksum)
            writer.writeOptional(renewal.renewAt) { $0.writeTime($1) }
            writer.writeTime(renewal.nextCheck)
        }
    }
}

extension ByteWriter {
    /// Writes a string of up to 65,535 bytes. URLs can be longer than `writeString` allows.
    fileprivate mutating func writeLongString(_ text: String) { writeBlob(Array(text.utf8)) }

    /// Writes bytes after a 16-bit length, truncating them to 65,535.
    fileprivate mutating func writeBlob(_ bytes: [UInt8]) {
        let truncated = bytes.prefix(Int(UInt16.max))
        writeInteger(UInt16(truncated.count))
        writeBytes(truncated)
    }

    fileprivate mutating func writeStrings(_ strings: [String]) {
        writeInteger(UInt16(clamping: strings.count))
        for string in strings.prefix(Int(UInt16.max)) { writeLongString(string) }
    }

    fileprivate mutating func writeTime(_ time: Int64) { writeInteger(UInt64(bitPattern: time)) }

    fileprivate mutating func writeSpec(_ spec: CertificateSpec) {
        writeLongString(spec.directoryURL)
        writeStrings(spec.names)
    }
}

extension ByteReader {
    fileprivate mutating func readLongString() throws(DecodeError) -> String {
        String(decoding: try readBlob(), as: UTF8.self)
    }

    fileprivate mutating func readBlob() throws(DecodeError) -> [UInt8] {
        let count = try readInteger(UInt16.self)
        return Array(try readBytes(Int(count)))
    }

    fileprivate mutating func readStrings() throws(DecodeError) -> [String] {
        var strings: [String] = []
        for _ in 0..<(try readInteger(UInt16.self)) { strings.append(try readLongString()) }
        return strings
    }

    fileprivate mutating func readTime() throws(DecodeError) -> Int64 {
        Int64(bitPattern: try readInteger(UInt64.self))
    }

    fileprivate mutating func readSpec() throws(DecodeError) -> CertificateSpec {
        CertificateSpec(directoryURL: try readLongString(), names: try readStrings())
    }
}
