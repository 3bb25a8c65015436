internal import Releases
internal import Wire

/// The site that a node has by itself: from its folder, or from the cluster that it has left.
public struct LocalSite: Hashable, Sendable {
    /// The release; its edition has no number.
    public var release: PublishedRelease
    /// Whether it is nothing but the page that comes with the package. It gives way to whatever a person has made.
    public var isPackaged: Bool
    /// Where it was published before the node left that cluster; nil for a folder's.
    var formerEdition: FormerEdition?

    /// A site of this node's own.
    public init(_ release: PublishedRelease, isPackaged: Bool) {
        self.release = release
        self.isPackaged = isPackaged
    }

    /// Whether both are from one cluster, which served the other one later: all its nodes have left it, one by one.
    func isOlder(than other: LocalSite) -> Bool {
        guard let formerEdition, let theirs = other.formerEdition, formerEdition.origin == theirs.origin,
            formerEdition.edition.release != theirs.edition.release
        else { return false }
        return formerEdition.edition < theirs.edition
    }
}

/// A release as it was numbered in a cluster that the node has left.
struct FormerEdition: Hashable, Sendable {
    /// The origin of that cluster's records.
    let origin: UInt64
    let edition: Edition
}

extension ByteWriter {
    mutating func localSite(_ site: LocalSite) {
        publishedRelease(site.release)
        writeInteger(UInt8(site.isPackaged ? 1 : 0))
        optional(site.formerEdition) { writer, former in
            writer.writeInteger(former.origin)
            writer.edition(former.edition)
        }
    }
}

extension ByteReader {
    mutating func localSite() throws(DecodeError) -> LocalSite {
        var site = LocalSite(try publishedRelease(), isPackaged: try readInteger(UInt8.self) != 0)
        site.formerEdition = try optional { (reader) throws(DecodeError) in
            FormerEdition(origin: try reader.readInteger(), edition: try reader.edition())
        }
        return site
    }
}
