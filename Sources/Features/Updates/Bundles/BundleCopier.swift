internal import Releases

/// Completes a partial bundle from one source after the other.
struct BundleCopier {
    private struct Overrun: Error {}

    let digest: ObjectID
    let writer: BundleWriter
    /// A sentence for each source that has failed.
    private(set) var problems: [String] = []

    init(_ digest: ObjectID, into writer: BundleWriter) { (self.digest, self.writer) = (digest, writer) }

    /// Returns whether the file is complete and has the digest. Throws if this node can't store it.
    mutating func copy(from sources: [any BundleSource]) async throws -> Bool {
        for source in sources where source.size <= BundleFolder.maxSize {
            // If the result is wrong, the bytes from before may be the cause.
            let attempts = writer.size > 0 ? 2 : 1
            for attempt in 1...attempts {
                guard try await readRest(from: source) else {
                    problems.append("The transfer from \(source.name) broke off.")
                    break
                }
                if writer.digest == digest { return true }
                try writer.restart()
                if attempt == attempts { problems.append("The copy from \(source.name) is damaged.") }
            }
        }
        return false
    }

    /// Returns whether the source has delivered all that it has. A break is retried if there was progress before it.
    private func readRest(from source: any BundleSource) async throws -> Bool {
        try writer.expect(source.size)
        while writer.size < source.size {
            let offset = writer.size
            do {
                try await source.read(from: offset) { bytes in
                    guard writer.size + UInt64(bytes.count) <= source.size else { throw Overrun() }
                    try writer.append(bytes)
                }
            } catch is Overrun {
                return true
            }
            try Task.checkCancellation()
            guard writer.size > offset else { return false }
        }
        return true
    }
}
