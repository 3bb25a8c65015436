package import ControlAPI
internal import Settings

/// The state of an app's image.
package struct ImageStatus: Codable, Hashable, Sendable {
    package enum State: String, CaseIterable, Codable, Sendable {
        case pulling, building
        /// The app has nothing to run until a folder or a file is published.
        case waiting
        /// The current release has the image.
        case ready
        case failed
    }

    package var app: String
    /// The setting `image`.
    package var reference: String
    package var state: State
    /// The registry's digest of the current release's image.
    package var digest: String?
    /// The size of its compressed layers.
    var bytes: UInt64?
    var doneBytes: UInt64?
    var totalBytes: UInt64?
    /// The name of the node that downloads or builds.
    var node: String?
    /// The cause and the fix. An app that is `ready` has one if its last update has failed.
    package var problem: String?
    /// Why the last new release didn't answer. It outlasts the rollback.
    var startProblem: String?
    /// The folders that each node keeps.
    var volumes: [String]?
    /// The last request for an update that has a result.
    package var finishedRequest: UInt64?

    /// A one-line progress message.
    package var text: String {
        switch state {
        case .pulling, .building:
            ImageActivity(state, doneBytes: doneBytes, totalBytes: totalBytes).text(image: reference)
        case .waiting:
            reference == Configuration.Container.file
                ? "Waiting for its image: `bramble app publish \(app) FILE`"
                : "Waiting for its folder: `bramble app publish \(app) FOLDER`"
        case .ready: "It has \(reference)"
        case .failed: problem ?? ""
        }
    }

    enum CodingKeys: String, CodingKey {
        case app, reference, state, digest, bytes, node, problem, volumes
        case startProblem = "start_problem"
        case doneBytes = "done_bytes"
        case totalBytes = "total_bytes"
        case finishedRequest = "finished_request"
    }
}

/// Fetches what an app's tag points to now, and rolls it out if it is new.
package struct UpdateImage: ControlOperation {
    package struct Output: Codable, Hashable, Sendable {
        /// The number that ``ImageStatus/finishedRequest`` reaches when there is a result.
        package let request: UInt64
    }

    package static let signature = Signature.flat("update-image", output: ["update"])
    package static let endpoints: [Endpoint<Output>] = [
        .init(
            .post, "/api/apps/{app}/update", scope: .publish,
            summary: "Starts to fetch what the tag of an app's image points to now. The status has the result.")
    ]

    var app: String

    package init(app: String) { self.app = app }

    package var permissions: [Permission] { [.group] }
}
