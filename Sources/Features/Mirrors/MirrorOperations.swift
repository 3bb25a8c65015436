internal import ControlAPI
internal import Settings

/// A request for the node that keeps the mirrors. The output is their status, when they are idle or after `maxWait`.
protocol MirrorOperation: ControlOperation<[MirrorStatus]> {
    /// The mirror; nil for all.
    var name: String? { get set }
}

extension MirrorOperation {
    /// How long the node waits for a sync to end before it answers.
    static var maxWait: Duration { .seconds(3) }
    /// How long a client should wait for the reply, which may come from another home.
    static var timeout: Duration { .seconds(30) }

    var permissions: [Permission] { [.group, .peers, .homes] }
    var placement: Placement { .worker }

    mutating func validate() throws(Refusal) { name = name.map(Pasted.name) }
}

/// Compares the buckets with their releases now, and repairs them.
struct SyncMirrors: MirrorOperation {
    typealias Output = [MirrorStatus]
    static let signature = Signature.nested("mirror", action: "sync", output: ["mirrors"])
    static let endpoints: [Endpoint<Output>] = [
        .init(
            .post, "/api/mirrors/{name}/sync", scope: .admin,
            summary: "Compares a mirror's bucket with the release now, and repairs it. After three seconds, it answers "
                + "with the state `syncing` and goes on.", response: { $0.first })
    ]

    var name: String?
}

/// Waits for the syncs that are running, and starts none.
struct AwaitMirrors: MirrorOperation {
    typealias Output = [MirrorStatus]
    static let signature = Signature.nested("mirror", action: "wait", output: ["mirrors"])

    var name: String?
}
