internal import Wire

extension KeyRing {
    /// A key that is a key no more.
    public struct DroppedKey: Hashable, Sendable {
        /// What datagrams name it by.
        public let hint: UInt32
        /// The bytes of its fingerprint.
        let fingerprintValue: UInt64
        /// When it was dropped.
        public let generation: UInt32

        /// What people name it by.
        public var fingerprint: String {
            let digits = String(fingerprintValue, radix: 16)
            let padded = Array(String(repeating: "0", count: 16 - digits.count) + digits)
            return stride(from: 0, to: 16, by: 4).map { String(padded[$0..<$0 + 4]) }.joined(separator: "-")
        }

        init(hint: UInt32, fingerprintValue: UInt64, generation: UInt32) {
            (self.hint, self.fingerprintValue, self.generation) = (hint, fingerprintValue, generation)
        }

        /// What is remembered by a fingerprint; nil if that is none.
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

        /// Whether it was this key. The hint is at hand; a fingerprint has to be derived.
        func isRecord(of key: ClusterKey) -> Bool {
            hint == key.hint && fingerprintValue == Self.fingerprintValue(of: key)
        }

        private func isSame(as other: DroppedKey) -> Bool {
            hint == other.hint && fingerprintValue == other.fingerprintValue
        }

        /// What a ring with these keys remembers of those: each once, the last ones, in an order that is the same on all
        /// nodes.
        static func normalized(_ all: [DroppedKey], without keys: [ClusterKey]) -> [DroppedKey] {
            let gone = all.filter { one in !keys.contains(where: one.isRecord) }
            let sorted = gone.sorted {
                ($0.generation, $0.hint, $0.fingerprintValue) > ($1.generation, $1.hint, $1.fingerprintValue)
            }
            let unique = sorted.reduce(into: [DroppedKey]()) { list, one in
                if !list.contains(where: one.isSame) { list.append(one) }
            }
            return unique.prefix(KeyRing.maxDroppedKeys).reversed()
        }
    }
}

extension KeyRing {
    /// The fingerprints, as numbers, of the keys that the cluster has, the newest first, and of those that it had.
    var fingerprintValues: [UInt64] {
        entries.map { DroppedKey.fingerprintValue(of: $0.key) } + dropped.map(\.fingerprintValue)
    }
}
