public import Wire

/// Merging with the keys in the configuration file, and the ring's own file format.
extension KeyRing {
    /// How the keys in the configuration file relate to the stored ring.
    public enum FileStatus: Hashable, Sendable {
        /// The file names the newest key first, or there has been no rotation.
        case current
        /// The file names a replaced key. The ring applies; a new SD card made from this file would lack keys.
        case behind
        /// The file names only another cluster's keys: the node was moved there, and the stored ring no longer applies.
        case foreign
    }

    /// Returns the effective ring for the configured keys. `file` is nil if the configuration names none.
    ///
    /// A file that names a current or dropped key belongs to this cluster. If its first key is unknown, that key is
    /// added as the newest. Other unknown keys are taken to be old, forgotten ones.
    public func applying(file: SealingKeys?) -> (ring: KeyRing, status: FileStatus) {
        guard let file else { return (self, .current) }
        guard isRotated else { return (KeyRing(file), .current) }
        guard file.keys.contains(where: containsOrHasDropped) else { return (KeyRing(file), .foreign) }
        let ring = adding(file.newest) ?? self
        return (ring, file.newest == ring.newest.key ? .current : .behind)
    }

    /// Parses the format that `text` writes; nil if it is malformed.
    public init?(text: String) {
        var dropGeneration: UInt32 = 0
        var keys: [Entry] = []
        var dropped: [DroppedKey] = []
        for line in text.split(separator: "\n") where !line.hasPrefix("#") {
            let words = line.split(separator: " ")
            switch (words.first, words.count) {
            case ("floor", 2):
                guard let number = UInt32(words[1]) else { return nil }
                dropGeneration = number
            case ("key", 3):
                guard let generation = UInt32(words[1]), let key = try? ClusterKey(String(words[2])) else { return nil }
                keys.append(Entry(key, generation: generation))
            case ("dropped", 4):
                guard let generation = UInt32(words[1]), let hint = UInt32(words[2], radix: 16),
                    let key = DroppedKey(hint: hint, fingerprint: words[3], generation: generation)
                else { return nil }
                dropped.append(key)
            default: continue  // written by a newer version
            }
        }
        self.init(keys, dropGeneration: dropGeneration, dropped: dropped)
    }

    /// The file format of the ring, one line per key. Contains the secret keys.
    public var text: String {
        let lines =
            ["# The keys of this node's cluster. Keep them secret. Written by bramble; change them with `bramble key`."]
            + ["floor \(dropGeneration)"] + entries.map { "key \($0.generation) \($0.key.text)" }
            + dropped.map { "dropped \($0.generation) \(String($0.hint, radix: 16)) \($0.fingerprint)" }
        return lines.map { $0 + "\n" }.joined()
    }
}

/// Formats a key hint, the key identifier in a datagram's cleartext header.
public enum KeyHintFormatter {
    /// The hint as eight hexadecimal digits in two groups.
    public static func text(_ hint: UInt32) -> String {
        let digits = String(hint, radix: 16)
        let padded = String(repeating: "0", count: 8 - digits.count) + digits
        return "\(padded.prefix(4))-\(padded.suffix(4))"
    }
}
