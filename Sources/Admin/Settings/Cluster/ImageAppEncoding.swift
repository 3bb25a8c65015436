internal import ClusterState

/// How the cluster stores an app that has an image, so that versions without images route its requests.
///
/// Those ignore fields that they don't know, but drop an app whose `port` is missing or the web server's. They would
/// also take any program at the container's port for a copy of the app. So they get a port on which nothing listens.
///
/// An app with a database gets the invalid port 0. Older versions would run it without its data, so they must drop it.
/// One whose folder follows it gets another invalid port, for the versions that know databases, but no such folders.
enum ImageAppEncoding {
    private static let unusedPort = TOMLNode.integer(Int64(Configuration.Container.outsidePorts.lowerBound - 1))
    private static let containerPortKey = "image_port"

    private static func placeholder(for fields: [String: TOMLNode]) -> TOMLNode? {
        if fields["data"] == .string("follow") { return .integer(65536) }
        return fields["database"] == .string("postgres") ? .integer(0) : fields["image"] == nil ? nil : unusedPort
    }

    /// Returns the stored form of a setting's value.
    static func encode(_ node: TOMLNode, at key: SettingKey) -> TOMLNode {
        guard case .entry(.app) = key.kind, var fields = node.fields, let placeholder = placeholder(for: fields) else {
            return node
        }
        fields[containerPortKey] = fields.updateValue(placeholder, forKey: "port")
        return .table(fields)
    }

    /// Parses the stored form; nil if it is missing or malformed. A port that an older node has set since then wins.
    static func decode(_ value: String?, at key: SettingKey) -> TOMLNode? {
        let node = value.flatMap(LineParser.value)
        guard case .entry(.app) = key.kind, var fields = node?.fields, let placeholder = placeholder(for: fields) else {
            return node
        }
        let port = fields.removeValue(forKey: containerPortKey)
        if fields["port"] == placeholder { fields["port"] = port }
        return .table(fields)
    }
}
