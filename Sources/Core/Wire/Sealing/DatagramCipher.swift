/// Encrypts and decrypts datagrams. Sender verification and replay protection are left to `SealedLink`.
struct DatagramCipher: Sendable {
    /// The maximum number of cached session keys.
    static let maxCachedKeys = 1024

    /// A decrypted, authentic datagram.
    struct OpenedDatagram: Hashable, Sendable {
        let session: Session
        let sequence: UInt64
        let payload: [UInt8]
        /// The cluster key that the datagram was sealed with.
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
    /// The keys derived for the local session, in the order of `sealingKeys.keys`.
    private var sessionKeys: [SessionKey]
    private var peerKeyCache = LRUCache<CacheKey, SessionKey>(capacity: maxCachedKeys)
    private var nextSequence: UInt64

    init(session: Session, sealingKeys: SealingKeys, firstSequence: UInt64) {
        self.session = session
        self.sealingKeys = sealingKeys
        sessionKeys = sealingKeys.keys.map { SessionKey($0, session) }
        nextSequence = firstSequence
    }

    /// The number of cached session keys of peers.
    var cachedKeyCount: Int { peerKeyCache.count }

    /// Replaces the cluster keys. The sequence number keeps counting, so a key that is added again never reuses a
    /// nonce.
    mutating func replaceKeys(_ sealingKeys: SealingKeys) {
        self.sealingKeys = sealingKeys
        sessionKeys = sealingKeys.keys.map { SessionKey($0, session) }
        peerKeyCache.removeAll()
    }

    /// Encrypts a payload into one datagram, with `key` if that is one of the sealing keys and otherwise with the
    /// newest.
    ///
    /// All keys share one sequence counter. A number is consumed even if encryption fails.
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

    /// Checks the header, and decrypts with the cluster key that matches the header's key hint.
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

    /// Decrypts with `key`. A derived key is cached only after it has opened a datagram, so forgeries cannot evict
    /// others.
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
