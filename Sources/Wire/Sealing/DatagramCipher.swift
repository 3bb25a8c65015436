/// Makes and opens datagrams with the keys at hand. It knows nothing of who may be believed; `SealedLink` does.
struct DatagramCipher: Sendable {
    /// For how many sessions the derived keys are kept.
    static let maxCachedKeys = 1024

    /// An authentic datagram.
    struct OpenedDatagram: Hashable, Sendable {
        let session: Session
        let sequence: UInt64
        let payload: [UInt8]
        /// The key that it was sealed with.
        let key: ClusterKey
    }

    enum OpenResult: Hashable, Sendable {
        case opened(OpenedDatagram)
        case dropped(DropReason)
    }

    private struct CacheKey: Hashable, Sendable {
        let key: ClusterKey
        let session: Session
    }

    let session: Session
    private(set) var sealingKeys: SealingKeys
    /// Those of our own session, in the order of the keys.
    private var sessionKeys: [SessionKey]
    private var peerKeyCache = LRUCache<CacheKey, SessionKey>(capacity: maxCachedKeys)
    private var nextSequence: UInt64

    init(session: Session, sealingKeys: SealingKeys, firstSequence: UInt64) {
        self.session = session
        self.sealingKeys = sealingKeys
        sessionKeys = sealingKeys.keys.map { SessionKey($0, session) }
        nextSequence = firstSequence
    }

    /// How many derived keys are kept now.
    var cachedKeyCount: Int { peerKeyCache.count }

    /// The sequence numbers go on: a key that comes back must not meet a number that it has seen.
    mutating func replaceKeys(_ sealingKeys: SealingKeys) {
        self.sealingKeys = sealingKeys
        sessionKeys = sealingKeys.keys.map { SessionKey($0, session) }
        peerKeyCache.removeAll()
    }

    /// One datagram, and one sequence number used up even if the cipher should refuse. A key that is not one of them
    /// is as good as none: the newest seals. The numbers go on from key to key, as if there were one.
    mutating func seal(_ payload: [UInt8], under key: ClusterKey? = nil) throws(SealError) -> [UInt8] {
        guard !payload.isEmpty else { throw .empty }
        guard payload.count <= PaddedPayload.maxPayloadSize else { throw .tooLong(payload.count) }
        guard nextSequence < .max else { throw .exhausted }
        let sequence = nextSequence
        nextSequence += 1
        let index = key.flatMap { sealingKeys.keys.firstIndex(of: $0) } ?? 0
        let header = DatagramHeader(hint: sealingKeys.keys[index].hint, session: session, sequence: sequence).bytes
        let plaintext = PaddedPayload.wrap(payload)
        guard let sealed = sessionKeys[index].seal(plaintext, header: header, sequence: sequence) else {
            throw .cipherFailed
        }
        return header + sealed
    }

    mutating func open(_ datagram: [UInt8]) -> OpenResult {
        if let reason = DatagramHeader.formatError(in: datagram) { return .dropped(reason) }
        guard let header = try? DatagramHeader(decoding: datagram) else { return .dropped(.tooShort) }
        guard sealingKeys.keys.contains(where: { $0.hint == header.hint }) else {
            return .dropped(sealingKeys.droppedHints.contains(header.hint) ? .droppedKey : .otherCluster)
        }
        if header.session == session { return .dropped(.ownEcho) }
        for key in sealingKeys.keys where key.hint == header.hint {
            guard let plaintext = open(datagram, header, with: key) else { continue }
            guard let payload = try? PaddedPayload.unwrap(plaintext) else { return .dropped(.malformed) }
            return .opened(
                OpenedDatagram(session: header.session, sequence: header.sequence, payload: payload, key: key))
        }
        return .dropped(.forged)
    }

    /// A derived key is kept only once it has opened something: strangers can't push others' keys out.
    private mutating func open(_ datagram: [UInt8], _ header: DatagramHeader, with key: ClusterKey) -> [UInt8]? {
        let headerBytes = datagram[..<DatagramHeader.byteCount]
        let sealed = datagram[DatagramHeader.byteCount...]
        let cacheKey = CacheKey(key: key, session: header.session)
        let cached = peerKeyCache.withValue(cacheKey) { $0 }
        let sessionKey = cached ?? SessionKey(key, header.session)
        let plaintext = sessionKey.open(sealed, header: headerBytes, sequence: header.sequence)
        if cached == nil, plaintext != nil { peerKeyCache.insert(sessionKey, for: cacheKey) }
        return plaintext
    }
}
