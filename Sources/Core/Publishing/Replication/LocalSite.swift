internal import Releases
internal import Wire

/// A node's unreplicated site, taken from its site folder or from a cluster that it has left.
public struct LocalSite: Hashable, Sendable {
    /// The release; its edition has no number.
    public var release: PublishedRelease
    /// Whether this is only the package's default page, which any user-made site replaces.
    public var isPackaged: Bool
    /// The site's edition in the cluster that the node has left; nil if the site comes from the folder.
    var formerEdition: FormerEdition?

    /// Creates a local site.
    public init(_ release: PublishedRelease, isPackaged: Bool) {
        self.release = release
        self.isPackaged = isPackaged
    }

    /// Whether both sites come from the same former cluster and `other` is a later release of it.
    func isOlder(than other: LocalSite) -> Bool {
        guard let formerEdition, let theirs = other.formerEdition, formerEdition.origin == theirs.origin,
            formerEdition.edition.release != theirs.edition.release
        else { return false }
        return formerEdition.edition < theirs.edition
    }
}

/// A release as it was numbered in a cluster that the node has left.
struct FormerEdition: Hashable, Sendable {
    /// Identifies that cluster: the fingerprint of its key when it wrote its first record.
    let origin: UInt64
    let edition: Edition
}

extension ByteWriter {
    mutating func writeLocalSite(_ site: LocalSite) {
        writePublishedRelease(site.release)
        writeInteger(UInt8(site.isPackaged ? 1 : 0))
        writeOptional(site.formerEdition) { writer, former in
            writer.writeInteger(former.origin)
            writer.writeEdition(former.edition)
        }
    }
}

extension ByteReader {
    mutating func readLocalSite() throws(DecodeError) -> LocalSite {
        var site = LocalSite(try readPublishedRelease(), isPackaged: try readInteger(UInt8.self) != 0)
        site.formerEdition = try readOptional { (reader) throws(DecodeError) in
            FormerEdition(origin: try reader.readInteger(), edition: try reader.readEdition())
        }
        return site
    }
}
