/// Asks another node where its web server listens, in order to check it. Updates needed it first, hence its command.
public struct GetWebAddresses: ControlOperation {
    /// A node's own settings.
    public struct Output: Codable, Hashable, Sendable {
        /// Its `[http] addresses`, which are empty if its web server listens on all.
        public let addresses: [String]
        /// Its `[https] port`. Earlier versions leave it out.
        public let httpsPort: UInt16?

        enum CodingKeys: String, CodingKey {
            case addresses = "web_addresses"
            case httpsPort = "https_port"
        }

        /// Creates the output.
        public init(addresses: [String], httpsPort: UInt16?) {
            (self.addresses, self.httpsPort) = (addresses, httpsPort)
        }
    }

    /// The name and the layout.
    public static let signature = Signature.nested("update", action: "local", output: ["update"])

    /// Only the other nodes may ask.
    public var permissions: [Permission] { [.peers] }

    /// Creates the request.
    public init() {}
}
