/// The settings that Raspberry Pi Imager has written to a card.
public struct ImagerSettings: Hashable, Sendable {
    /// The host name, which names the cluster.
    public var hostName: String?
}
