internal import Wire

/// What an `s3://` address, an ARN, or a URL from a provider's console says about a bucket.
public struct PastedBucket: Hashable, Sendable {
    /// The bucket's name; empty if the text names only an endpoint.
    public private(set) var name = ""
    /// The folder in the bucket; empty for none.
    public private(set) var prefix = ""
    /// The endpoint, which is empty for AWS; nil if the text doesn't say.
    public private(set) var endpoint: String?
    /// The region; nil if the text doesn't say.
    public private(set) var region: String?
    /// Whether the text can only mean S3. Any other URL is read as `ENDPOINT/BUCKET/PREFIX`.
    public private(set) var isCertain = true

    private static let google = "https://storage.googleapis.com"
    /// The regions of the hosts in Backblaze's "friendly URLs".
    private static let backblazeRegions = [
        "f000": "us-west-000", "f001": "us-west-001", "f002": "us-west-002", "f003": "eu-central-003",
        "f004": "us-west-004", "f005": "us-east-005",
    ]

    /// Parses `text`; nil if it isn't an address, or has a password.
    public init?(_ text: String) {
        var path: [String]
        if let scheme = ["s3://", "gs://", "arn:aws:s3:::"].first(where: text.lowercased().hasPrefix) {
            path = text.dropFirst(scheme.count).split(separator: "/").map(String.init)
            if scheme != "s3://", path.last == "*" { path.removeLast() }
            if path.isEmpty { return nil }
            if scheme == "gs://" { endpoint = Self.google }
        } else if let url = PastedURL(text), url.userInfo == nil {
            if let found = readConsole(url) ?? readProvider(url) {
                path = found
            } else {
                (endpoint, isCertain, path) = (url.root, false, url.segments)
            }
            if path.count > 1, path.last == "index.html" { path.removeLast() }
        } else {
            return nil
        }
        (name, prefix) = (path.first ?? "", path.dropFirst().joined(separator: "/"))
    }

    /// Reads the URL of a bucket's page in a console, and returns the name followed by the prefix.
    private mutating func readConsole(_ url: PastedURL) -> [String]? {
        let (host, path) = (url.origin.host, url.segments)
        guard let name = path.drop(while: { $0 != "buckets" && $0 != "browser" }).dropFirst().first else { return nil }
        if ("." + host).hasSuffix(".console.aws.amazon.com") {
            (endpoint, region) = ("", url.parameter("region"))
        } else if host == "dash.cloudflare.com", path.count > 4, path[1] == "r2", TOMLNode.isBareKey(path[0] + path[2])
        {
            endpoint = "https://\(path[0])\(path[2] == "default" ? "" : "." + path[2]).r2.cloudflarestorage.com"
        } else if host == "console.scaleway.com", path.count > 3, path[1] == "buckets", TOMLNode.isBareKey(name) {
            (endpoint, region) = ("https://s3.\(name).scw.cloud", name)
            return [path[3]]
        } else if host == "console.cloud.google.com", path[1] == "browser", name != "_details" {
            endpoint = Self.google
            return path.dropFirst(2).map { segment in String(segment.prefix { $0 != ";" }) }
        } else if url.origin.port == 9001, path[1] == name {
            // MinIO's console, whose S3 API is one port below.
            endpoint = "\(url.root.dropLast())0"
            return path[0] == "browser" ? Array(path.dropFirst()) : [name]
        } else {
            return nil
        }
        return [name, url.parameter("prefix") ?? ""]
    }

    /// Reads a URL of a known provider in path or virtual-host style, and returns the name followed by the prefix.
    private mutating func readProvider(_ url: PastedURL) -> [String]? {
        let all = url.origin.host.split(separator: ".").map(String.init)
        let domain = all.suffix(2).joined(separator: ".")
        var labels = Array(all.dropLast(2))
        // The labels before this one are the bucket's name.
        let start: Int
        switch domain {
        case "backblazeb2.com" where labels.count == 1 && url.segments.first == "file":
            guard let known = Self.backblazeRegions[labels[0]] else { return nil }
            (endpoint, region) = ("https://s3.\(known).\(domain)", known)
            return Array(url.segments.dropFirst())
        case "googleapis.com" where labels.last == "storage": start = labels.count - 1
        case "ovh.net":
            guard let index = labels.dropLast().lastIndex(of: "s3") else { return nil }
            (start, region) = (index, labels[index + 1])
        case "amazonaws.com", "backblazeb2.com", "wasabisys.com", "scw.cloud":
            guard labels.last != "vpce", let index = labels.lastIndex(where: { $0 == "s3" || $0.hasPrefix("s3-") })
            else { return nil }
            let last = labels[labels.count - 1].trimmingPrefix("s3-").trimmingPrefix("website-")
            (start, region) = (index, last.contains("-") ? String(last) : nil)
            labels[index] = "s3"
        case "digitaloceanspaces.com", "your-objectstorage.com", "linodeobjects.com":
            if labels.last == "cdn" { labels.removeLast() }
            (start, region) = (labels.count - 1, labels.last)
        case "cloudflarestorage.com":
            start = labels.count - (["eu", "fedramp"].contains(labels.dropLast().last) ? 3 : 2)
        default: return nil
        }
        guard start >= 0 else { return nil }
        endpoint = domain == "amazonaws.com" ? "" : "https://\(labels[start...].joined(separator: ".")).\(domain)"
        return (start > 0 ? [labels[..<start].joined(separator: ".")] : []) + url.segments
    }
}
