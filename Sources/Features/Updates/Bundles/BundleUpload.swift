/// The line that hands a bundle to the daemon on the publish socket. The file's descriptor comes with it. Nothing is
/// installed until a `StartUpdate`.
struct BundleUpload: Codable, Hashable, Sendable {
    /// The daemon's answer, which has the layout of a `ControlReply`.
    struct Reply: Codable, Hashable, Sendable {
        let ok: Bool
        var error: String?
        var update: UpdateRoutes.Bundle?

        static func stored(_ digest: String) -> Self { Self(ok: true, update: .init(digest: digest)) }

        static func failure(_ error: String) -> Self { Self(ok: false, error: error) }
    }

    /// Always true. Its key tells this line from the others on the socket.
    var isBundle = true

    enum CodingKeys: String, CodingKey {
        case isBundle = "update_bundle"
    }
}
