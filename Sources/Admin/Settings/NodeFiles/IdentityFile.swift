internal import Wire

/// The node's ID and boot counter. Every version rewrites this file when it starts.
struct IdentityFile {
    /// The first line, if the state files' copies are current. Earlier versions ignore it, and drop it.
    static let marker = "copies current\n"

    let node: NodeID
    let boot: UInt64
    let hasCurrentCopies: Bool

    init(node: NodeID, boot: UInt64, hasCurrentCopies: Bool) {
        (self.node, self.boot, self.hasCurrentCopies) = (node, boot, hasCurrentCopies)
    }

    /// Parses the format of `text`; nil if it is malformed.
    init?(text: String) {
        var node: NodeID?
        var boot: UInt64?
        for line in text.split(separator: "\n") {
            let fields = line.split(separator: " ")
            guard fields.count == 2 else { continue }
            if fields[0] == "node" { node = NodeID(fields[1]) }
            if fields[0] == "boot" { boot = UInt64(fields[1]) }
        }
        guard let node, let boot, boot < .max, text.hasSuffix("\n") else { return nil }
        self.init(node: node, boot: boot, hasCurrentCopies: text.hasPrefix(Self.marker))
    }

    var text: String { (hasCurrentCopies ? Self.marker : "") + "node \(node)\nboot \(boot)\n" }
}

/// Which version has last used a data directory. That decides what a primary means that differs from its copy.
enum LastWriter {
    /// The copies are current, so the primary is damaged.
    case thisVersion
    /// A version without copies, such as the one in the card's other slot, may have changed or removed the primary.
    case earlierVersion
    /// The identity is too damaged to tell.
    case unknown

    /// Decides by the identity's primary, and the contents of its copy.
    init(identity: [UInt8]?, copy: [UInt8]?) {
        let marker = IdentityFile.marker.utf8
        if identity?.starts(with: "node ".utf8) == true {
            self = .earlierVersion
        } else if let identity,
            identity.starts(with: marker) || identity.count == copy?.count && copy?.starts(with: marker) == true
        {
            self = .thisVersion
        } else {
            self = .unknown
        }
    }
}
