internal import Releases
internal import Wire

extension ByteWriter {
    mutating func edition(_ edition: Edition) {
        writeInteger(edition.number)
        writeNodeID(edition.publisher)
        writeBytes(edition.release.bytes)
    }

    mutating func publishedRelease(_ release: PublishedRelease) {
        edition(release.edition)
        writeInteger(release.time)
        writeInteger(release.files)
        writeInteger(release.bytes)
        writeString(release.origin)
    }
}

extension ByteReader {
    mutating func releaseID() throws(DecodeError) -> ReleaseID {
        guard let id = ReleaseID(bytes: Array(try readBytes(32))) else { throw .badValue }
        return id
    }

    mutating func edition() throws(DecodeError) -> Edition {
        Edition(number: try readCounter(), publisher: try readNodeID(), release: try releaseID())
    }

    mutating func publishedRelease() throws(DecodeError) -> PublishedRelease {
        PublishedRelease(
            try edition(), time: try readInteger(), files: try readInteger(), bytes: try readInteger(),
            origin: try readString())
    }
}
