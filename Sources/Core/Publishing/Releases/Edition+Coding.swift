internal import Releases
internal import Wire

extension ByteWriter {
    mutating func writeEdition(_ edition: Edition) {
        writeInteger(edition.number)
        writeNodeID(edition.publisher)
        writeBytes(edition.release.bytes)
    }

    mutating func writePublishedRelease(_ release: PublishedRelease) {
        writeEdition(release.edition)
        writeInteger(release.time)
        writeInteger(release.files)
        writeInteger(release.bytes)
        writeString(release.origin)
    }
}

extension ByteReader {
    mutating func readReleaseID() throws(DecodeError) -> ReleaseID {
        guard let id = ReleaseID(bytes: Array(try readBytes(32))) else { throw .badValue }
        return id
    }

    mutating func readEdition() throws(DecodeError) -> Edition {
        Edition(number: try readCounter(), publisher: try readNodeID(), release: try readReleaseID())
    }

    mutating func readPublishedRelease() throws(DecodeError) -> PublishedRelease {
        PublishedRelease(
            try readEdition(), time: try readInteger(), files: try readInteger(), bytes: try readInteger(),
            origin: try readString())
    }
}
