internal import ControlAPI
internal import FoundationEssentials

/// A zip archive with the status, the settings, the events and the logs of all nodes, and no secrets.
struct SupportFile: Codable, Hashable, Sendable {
    /// The maximum size of the archive. In Base64, it still fits into one line on the control socket.
    static let maxSize = 2_800_000
    /// How long a client should wait.
    static let timeout = Duration.seconds(120)

    private var zip: Data
    /// The nodes whose part is missing or incomplete.
    var missing: [NodeFailure]

    /// Creates a support file from the bytes of the archive.
    init(bytes: [UInt8], missing: [NodeFailure]) { (zip, self.missing) = (Data(bytes), missing) }

    /// The archive.
    var bytes: [UInt8] { Array(zip) }
}

/// Returns the support file.
struct GetSupportFile: ControlOperation {
    typealias Output = SupportFile
    static let signature = Signature.flat("support", output: ["support"])

    var permissions: [Permission] { [.group] }
}
