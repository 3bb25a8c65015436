internal import ControlAPI
internal import Releases

/// The parts of an OCI image manifest that the daemon needs. It comes from a registry or a publisher.
struct OCIManifest: Decodable {
    struct Blob: Decodable {
        let digest: String
        /// The blob in the store, which has the same name for it.
        var object: ObjectID? { ObjectID(digest.trimmingPrefix("sha256:")) }
    }

    let config: Blob
    let layers: [Blob]

    /// Docker's own limit is 127.
    static let maxLayers = 256
    /// The limit of a manifest or a configuration, in bytes.
    static let maxDocumentSize: UInt64 = 4 << 20

    /// The configuration and the layers; nil if a digest isn't valid, or there are too many.
    var blobs: [ObjectID]? {
        let objects = ([config] + layers).compactMap(\.object)
        return objects.count == layers.count + 1 && layers.count <= Self.maxLayers ? objects : nil
    }
}

/// The parts of an image's configuration that the daemon needs.
struct OCIConfiguration: Decodable {
    struct Execution: Decodable {
        struct Empty: Decodable {}

        let ports: [String: Empty]?
        let volumes: [String: Empty]?
        let variables: [String]?

        /// The port at which the image most likely answers HTTP; nil if it names none.
        var port: UInt16? {
            let exposed = (ports ?? [:]).keys.compactMap { UInt16($0.replacing("/tcp", with: "")) }.filter { $0 > 0 }
            let named = variables?.lazy.compactMap { variable in
                ["PORT=", "ASPNETCORE_HTTP_PORTS="].first(where: variable.hasPrefix)
                    .flatMap { UInt16(variable.dropFirst($0.count)) }
            }.first
            // Many images also expose SSH or TLS.
            return named ?? [80, 8080, 3000, 8000].first(where: exposed.contains)
                ?? exposed.filter { ![22, 443, 2222, 8443].contains($0) }.min() ?? exposed.min()
        }

        enum CodingKeys: String, CodingKey {
            case ports = "ExposedPorts"
            case volumes = "Volumes"
            case variables = "Env"
        }
    }

    let os: String?
    let architecture: String?
    let config: Execution?
}

/// What the script `pull` says about an image in a registry.
struct RemoteImage: Decodable {
    struct Layer: Decodable {
        let digest: String
        /// A registry may claim anything.
        let size: Int64

        var object: ObjectID? { ObjectID(digest.trimmingPrefix("sha256:")) }

        enum CodingKeys: String, CodingKey {
            case digest = "Digest"
            case size = "Size"
        }
    }

    /// That of the index, if the image has one.
    let digest: String?
    let os: String?
    let architecture: String?
    let layers: [Layer]
    let config: OCIConfiguration.Execution

    enum CodingKeys: String, CodingKey {
        case config
        case digest = "Digest"
        case os = "Os"
        case architecture = "Architecture"
        case layers = "LayersData"
    }
}

extension ObjectStore {
    /// Decodes a JSON object of up to 4 MB; nil if it is missing or invalid. Blocks.
    func document<Value: Decodable>(_ type: Value.Type, _ object: ObjectID?) -> Value? {
        guard let object, let size = try? size(of: object), size <= OCIManifest.maxDocumentSize,
            let bytes = try? read(object)
        else { return nil }
        return try? JSONCoding.decode(type, from: bytes)
    }
}
