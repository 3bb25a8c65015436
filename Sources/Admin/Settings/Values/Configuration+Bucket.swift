internal import Wire

extension Configuration {
    /// An S3 bucket and its credentials. Mirrors, sources and backups have the same keys for it.
    public struct Bucket: Hashable, Sendable {
        /// Where the bucket's name goes in a URL.
        public enum Addressing: String, CaseIterable, Sendable {
            /// In the host at AWS, unless the name has dots; in the path everywhere else.
            case auto
            /// `https://s3.example.org/NAME/KEY`
            case path
            /// `https://NAME.s3.example.org/KEY`
            case host
        }

        /// The max size of a prefix, in bytes.
        public static let maxPrefixSize = 256

        /// The bucket's name; empty for no bucket.
        public var name = ""
        /// What all keys start with: empty, or a path that ends in a slash.
        public var prefix = ""
        /// The provider's URL without a final slash; empty for AWS.
        public var endpoint = ""
        /// The region; empty to learn it from the provider.
        public var region = ""
        /// The access key ID; empty for unsigned requests.
        public var keyID = ""
        /// The secret access key. Secret.
        public var secret = ""
        /// Where the bucket's name goes in a URL.
        public var addressing = Addressing.auto

        /// Creates the settings for no bucket.
        public init() {}

        /// The bucket and prefix for messages, such as `s3://my-site/blog/`.
        public var displayName: String { "s3://\(name)/\(prefix)" }

        /// The URL or the host of its provider.
        public var server: String { endpoint.isEmpty ? "s3.amazonaws.com" : endpoint }

        /// Whether both name the same prefix of the same bucket.
        public func isSameLocation(as other: Self) -> Bool {
            (endpoint, name, prefix) == (other.endpoint, other.name, other.prefix)
        }

        /// Whether all keys of `other` are below this prefix of this bucket.
        package func contains(_ other: Self) -> Bool {
            (endpoint, name) == (other.endpoint, other.name) && other.prefix.utf8.starts(with: prefix.utf8)
        }
    }
}

/// Parsing and validation. No message includes a secret, or a URL that may have one.
extension Configuration.Bucket {
    package static func parseName(_ node: TOMLNode) throws(SettingProblem) -> String {
        let name = try SettingParser.string(node)
        guard name.isEmpty || name.count >= 3 && NodeName.isValid(name) else {
            throw SettingProblem(
                "must be the name of a bucket, such as \"my-site\": 3 to 63 letters, digits, dots and hyphens",
                advice: name.contains("/") ? "Write a folder as prefix, and the provider's URL as endpoint." : nil)
        }
        return name
    }

    package static func parsePrefix(_ node: TOMLNode) throws(SettingProblem) -> String {
        let parts = try SettingParser.string(node).utf8.split(separator: UInt8(ascii: "/"))
            .map { String(decoding: $0, as: UTF8.self) }
        let prefix = parts.map { $0 + "/" }.joined()
        guard prefix.utf8.count <= maxPrefixSize, !parts.contains("."), !parts.contains(".."),
            prefix.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F })
        else {
            throw SettingProblem("must be a folder in the bucket, such as \"blog\", of at most \(maxPrefixSize) bytes")
        }
        return prefix
    }

    package static func parseEndpoint(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard let url = try? SettingParser.server(node), url.isEmpty || url.contains("://") else {
            throw SettingProblem("must be the provider's URL for S3, such as \"https://s3.example.org\"")
        }
        return String(url.reversed().drop { $0 == "/" }.reversed())
    }

    package static func parseRegion(_ node: TOMLNode) throws(SettingProblem) -> String {
        let region = try SettingParser.string(node)
        guard region.isEmpty || region.utf8.count <= 64 && TOMLNode.isBareKey(region) else {
            throw SettingProblem("must be a region, such as \"eu-central-1\": at most 64 letters, digits and hyphens")
        }
        return region
    }

    /// The problems with combinations of valid fields, each with its key.
    /// - Parameter needsKey: Whether Bramble writes there. A public bucket can be read without a key.
    package func problems(needsKey: Bool) -> [(String, SettingProblem)] {
        var problems: [(String, SettingProblem)] = []
        if name.isEmpty { problems.append(("bucket", SettingProblem("is missing", advice: "Add the bucket's name."))) }
        if keyID.isEmpty, needsKey || !secret.isEmpty {
            problems.append(("key_id", SettingProblem("is missing", advice: "Add the ID of an access key.")))
        }
        if secret.isEmpty, needsKey || !keyID.isEmpty {
            problems.append(("secret", SettingProblem("is missing", advice: "Add the secret of the access key.")))
        }
        return problems
    }
}
