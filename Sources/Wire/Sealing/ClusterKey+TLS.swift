extension ClusterKey {
    /// The 32-byte TLS pre-shared key with which two nodes prove to each other that they hold this cluster key.
    ///
    /// It is derived for streams only, so its use in TLS cannot weaken the datagram keys.
    public var tlsPreSharedKey: [UInt8] { Self.derive(bytes, "stream tls psk", count: 32) }
}
