internal import Releases
internal import Wire

/// The encoding of the fields of ``SourceState`` and ``PreviewQueue``.
extension ByteWriter {
    mutating func writeRevision(_ revision: SourceRevision) {
        writeString(revision.id)
        writeString(revision.subject)
    }

    mutating func writeMessage(_ message: String?) {
        writeOptional(message) { writer, text in
            writer.writeInteger(UInt16(clamping: text.utf8.count))
            writer.writeBytes(text.utf8)
        }
    }
}

extension ByteReader {
    mutating func readBoolean() throws(DecodeError) -> Bool { try readInteger(UInt8.self) != 0 }

    mutating func readRevision() throws(DecodeError) -> SourceRevision {
        SourceRevision(id: try readCommitID(), subject: try readString())
    }

    mutating func readCommitID() throws(DecodeError) -> String {
        let id = try readString()
        guard (1...64).contains(id.utf8.count), id.allSatisfy(\.isHexDigit) else { throw .badValue }
        return id
    }

    mutating func readRelease() throws(DecodeError) -> ReleaseID {
        guard let id = ReleaseID(bytes: Array(try readBytes(32))) else { throw .badValue }
        return id
    }

    mutating func readMessage() throws(DecodeError) -> String? {
        try readOptional { (reader) throws(DecodeError) in
            let count = Int(try reader.readInteger(UInt16.self))
            guard count <= SourceFailure.maxMessageSize,
                let text = String(validating: try reader.readBytes(count), as: UTF8.self)
            else { throw .badValue }
            return text
        }
    }
}
