internal import Wire

extension KeyRing {
    /// The record of a revoked key, which identifies it without the secret.
    public struct DroppedKey: Hashable, Sendable {
        /// The short key identifier that datagrams carry.
        public let hint: UInt32
        /// The fingerprint as an integer.
        let fingerprintValue: UInt64
        /// The generation in which the key was dropped.
        public let generation: UInt32

        /// The fingerprint as it is shown to operators.
        public var fingerprint: String {
            let digits = String(fingerprintValue, radix: 16)
            let padded = Array(String(repeating: "0", count: 16 - digits.count) + digits)
            return stride(from: 0, to: 16, by: 4).map { String(padded[$0..<$0 + 4]) }.joined(separator: "-")
        }

        init(hint: UInt32, fingerprintValue: UInt64, generation: UInt32) {
            (self.hint, self.fingerprintValue, self.generation) = (hint, fingerprintValue, generation)
        }

        /// Parses a textual fingerprint; nil if it is malformed.
        init?(hint: UInt32, fingerprint: Substring, generation: UInt32) {
            let groups = fingerprint.split(separator: "-", omittingEmptySubsequences: false)
            guard groups.count == 4, groups.allSatisfy({ $0.utf8.count == 4 }),
                let fingerprintValue = UInt64(groups.joined(), radix: 16)
            else { return nil }
            self.init(hint: hint, fingerprintValue: fingerprintValue, generation: generation)
        }

        init(_ key: ClusterKey, generation: UInt32) {
            self.init(hint: key.hint, fingerprintValue: Self.fingerprintValue(of: key), generation: generation)
        }

        static func fingerprintValue(of key: ClusterKey) -> UInt64 {
            UInt64(key.fingerprint.filter { $0 != "-" }, radix: 16) ?? 0
        }

        /// Whether this record identifies `key`. Compares the hint first, because the fingerprint has to be derived.
        func isRecord(of key: ClusterKey) -> Bool {
            hint == key.hint && fingerprintValue == Self.fingerprintValue(of: key)
        }

        private func isSame(as other: DroppedKey) -> Bool {
            hint == other.hint && fingerprintValue == other.fingerprintValue
        }

        /// Returns the most recent records, without duplicates or keys still in `keys`, in the same order on every
        /// node.
        static func normalized(_ all: [DroppedKey], without keys: [ClusterKey]) -> [DroppedKey] {
            let notInRing = all.filter { record in !keys.contains(where: record.isRecord) }
            let sorted = notInRing.sorted {
                ($0.generation, $0.hint, $0.fingerprintValue) > ($1.generation, $1.hint, $1.fingerprintValue)
            }
            let unique = sorted.reduce(into: [DroppedKey]()) { list, record in
                if !list.contains(where: record.isSame) { list.append(record) }
            }
            return unique.prefix(KeyRing.maxDroppedKeys).reversed()
        }
    }
}

extension KeyRing {
    /// The integer fingerprints of the current keys, newest first, followed by those of the dropped keys.
    var fingerprintValues: [UInt64] {
        entries.map { DroppedKey.fingerprintValue(of: $0.key) } + dropped.map(\.fingerprintValue)
    }
}
