internal import FoundationEssentials

/// Returns the value of the variable `URL` for the build of a push.
package struct GetBuildURL: ControlOperation {
    package struct Output: Codable, Hashable, Sendable {
        /// The site's address, without a slash at its end.
        package let url: String

        package init(url: String) { self.url = url }

        enum CodingKeys: String, CodingKey { case url = "message" }
    }

    package static let signature = Signature.nested("source", action: "url")

    /// The site's host; empty for the main site.
    package var name: String

    package init(name: String) { self.name = name }

    package var permissions: [Permission] { [.group] }
}

/// Makes the image in `git.image` ready on this node for the build of a push. It may be downloaded first.
package struct PrepareBuildImage: ControlOperation {
    package struct Output: Codable, Hashable, Sendable {
        /// The image's ID for the build service.
        package let id: String
        /// The socket of that service.
        package let socket: String

        package init(id: String, socket: String) { (self.id, self.socket) = (id, socket) }
    }

    package static let signature = Signature.flat("prepare-build-image", output: ["id", "socket"])

    package init() {}

    package var permissions: [Permission] { [.group] }
}

/// Returns a part of Hugo's archive for the build of a push. The archive may be downloaded first.
package struct GetHugoChunk: ControlOperation {
    package struct Output: Codable, Hashable, Sendable {
        private let base64: String

        package init(bytes: [UInt8]) { base64 = Data(bytes).base64EncodedString() }

        /// The part; empty at the end of the archive.
        package var bytes: [UInt8] { Array(Data(base64Encoded: base64) ?? Data()) }

        enum CodingKeys: String, CodingKey { case base64 = "message" }
    }

    package static let signature = Signature.nested("source", action: "hugo")

    /// The version of Hugo.
    package var name: String
    /// Where the part starts.
    package var offset: Int?

    package init(name: String) { self.name = name }

    package var permissions: [Permission] { [.group] }
}
