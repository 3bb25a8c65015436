internal import Releases
internal import Wire

/// The site that a node has by itself: from its folder, or from the cluster that it has left.
public struct OwnSite: Hashable, Sendable {
    /// The release; its edition has no number.
    public var release: PublishedRelease
    /// Whether it is nothing but the page that comes with the package. It gives way to whatever a person has made.
    public var isPackaged: Bool
    /// Where it was published before the node left that cluster; nil for a folder's.
    var former: FormerEdition?

    /// A site of this node's own.
    public init(_ release: PublishedRelease, isPackaged: Bool) {
        self.release = release
        self.isPackaged = isPackaged
    }

    /// Whether both are from one cluster, which served the other one later: all its nodes have left it, one by one.
    func isOlder(than other: OwnSite) -> Bool {
        guard let former, let theirs = other.former, former.origin == theirs.origin,
            former.edition.release != theirs.edition.release
        else { return false }
        return former.edition < theirs.edition
    }
}

/// A release as it was numbered in a cluster that the node has left.
struct FormerEdition: Hashable, Sendable {
    /// The origin of that cluster's records.
    let origin: UInt64
    let edition: Edition
}

extension ByteWriter {
    mutating func own(_ site: OwnSite) {
        published(site.release)
        integer(UInt8(site.isPackaged ? 1 : 0))
        optional(site.former) { writer, former in
            writer.integer(former.origin)
            writer.edition(former.edition)
        }
    }
}

extension ByteReader {
    mutating func own() throws(DecodeError) -> OwnSite {
        var site = OwnSite(try published(), isPackaged: try integer(UInt8.self) != 0)
        site.former = try optional { (reader) throws(DecodeError) in
            FormerEdition(origin: try reader.integer(), edition: try reader.edition())
        }
        return site
    }
}
