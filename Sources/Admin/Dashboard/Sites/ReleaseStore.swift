public import ControlAPI
public import Releases
public import Wire

/// The daemon's object store, for what doesn't fit into a request. A refusal is an ``APIError``.
public protocol ReleaseStore: Sendable {
    /// Imports a request's body. For an upload that publishes, it returns when the nodes have the release.
    func receive(_ upload: Upload, body: Upload.BodyReader) async throws -> Upload.Result
    /// Compares two releases, as `bramble diff` does.
    func changes(_ request: ComparisonRequest, page: ReleaseChanges.Page) async throws -> ReleaseChanges
    /// Finds a release that this node has, by its number or a prefix of its ID.
    func find(_ release: String, of site: HostName?) async throws -> ReleaseID
    /// Passes the files of a release to `write` as a zip, chunk by chunk.
    func zip(_ release: ReleaseID, to write: ([UInt8]) async throws -> Void) async throws
}

/// An authorized upload, without its body.
public struct Upload: Sendable {
    /// What the body is, and what to do with it.
    public enum Kind: Sendable {
        /// An archive of a site, to publish.
        case archive
        /// A list of files as `sha256sum` prints it, to find those that the node lacks.
        case missing
        /// An archive of files, to keep for a list.
        case files
        /// A list of files, to publish.
        case list
        /// An archive of an app's program, to publish.
        case program
        /// Nothing: the live site is published again, with the offered rules of its `netlify.toml`.
        case netlifyRules
    }

    /// What happens to the live files that the upload lacks.
    public enum Mode: Equatable, Sendable {
        /// They are removed.
        case replace
        /// They are removed, unless the upload with this name is a `PartialUpload`. That is refused.
        case ask(name: String?)
        /// They stay, and the upload goes into this folder, which is empty for the top level.
        case add(folder: String)
    }

    /// What happens to server code that the live site doesn't have.
    public enum ServerCode: String, Sendable {
        /// It is published with a warning.
        case publish
        /// The upload is refused.
        case ask
        /// It is left out.
        case omit
    }

    /// What a successful upload has done.
    public enum Result: Sendable {
        /// The node has these files now.
        case stored(files: Int)
        /// The paths that the node lacks, one per line.
        case missing([UInt8])
        /// The release is live, or is a draft.
        case published(PublishReport)
    }

    /// Passes the body to a function chunk by chunk, and throws if it has more bytes than the limit.
    public typealias BodyReader = (_ limit: Int, _ consume: ([UInt8]) async throws -> Void) async throws -> Void

    /// What the body is.
    public let kind: Kind
    /// What happens to the site's other files.
    public let mode: Mode
    /// Where and how to publish.
    public let options: PublishOptions
    /// The sender, whose credential may be revoked during the upload.
    public let principal: Principal
    /// Checks the sender again before publishing.
    public let authenticator: any Authenticator
    /// What happens to new server code.
    public var serverCode = ServerCode.publish
    /// Whether a password that protects no page refuses the upload.
    public var checksPasswords = false
}
