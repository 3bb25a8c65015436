extension ClusterKey {
    /// The secret by which two nodes prove to each other, on a stream between them, that they hold this key: 32 bytes.
    ///
    /// It is derived for streams alone, so that nothing that TLS does with it can touch what seals datagrams.
    public var streamSecret: [UInt8] { Self.derive(bytes, "stream tls psk", count: 32) }
}
