import ControlAPI
import Releases
import Testing

@testable import Containers

struct ImageStateTests {
    private var state = ImageState()

    /// Runs one round of the worker, and returns what it does.
    private mutating func step(
        image: String = "a", env: String = "", request: UInt64 = 0, isSatisfied: Bool, missing: String? = nil,
        isDue: Bool = false
    ) -> ImageState.Action? {
        let next = state.next(
            for: (image, env), request: request, isSatisfied: isSatisfied, missing: missing, isRetryDue: isDue,
            isRestoreOverdue: isDue)
        state = next.state
        return next.action
    }

    @Test("The first stored formats still open")
    func fixtures() throws {
        let (manifest, volume) = (String(repeating: "ab", count: 32), "\\/data")
        let summary = try JSONCoding.decode(
            ContainerRelease.Summary.self,
            from: """
                {"build":"npm ci","digest":"sha256:1","manifests":{"amd64":"\(manifest)","arm64":"\(manifest)"},"port":80,
                "reference":"docker.io/library/node:22","volumes":["\(volume)"]}
                """.utf8)
        #expect(summary.isImage("node:22") && summary.localImage != nil && summary.volumes == ["/data"])
        let stored = try JSONCoding.decode(
            ImageState.self,
            from: """
                {"finishedRequest":2,"isRestored":false,"isTransient":false,"isWaiting":true,"launch":"b","wanted":"a"}
                """.utf8)
        #expect(stored == ImageState(wanted: "a", launch: "b", finishedRequest: 2, isWaiting: true))
    }

    @Test("A rollback stays, even after other settings were changed and an update has failed")
    mutating func rollback() {
        let first = [
            step(isSatisfied: false), step(env: "x", isSatisfied: true), step(env: "x", request: 1, isSatisfied: true),
        ]
        (state.problem, state.isTransient) = ("too many downloads", true)
        let second = [true, false].map { step(env: "x", request: 1, isSatisfied: $0, isDue: true) }
        #expect(first == [.apply, nil, .update] && second == [nil, nil])
    }

    @Test("A release that didn't start is tried again when the settings change")
    mutating func newSettings() {
        let actions = [
            step(isSatisfied: false), step(isSatisfied: false, isDue: true), step(env: "x", isSatisfied: false),
        ]
        #expect(actions == [.apply, nil, .apply])
    }

    @Test("A failure that may end by itself is tried again after its backoff")
    mutating func retry() {
        _ = step(isSatisfied: false)
        state.isTransient = true
        let actions = [step(isSatisfied: false), step(isSatisfied: false, isDue: true)]
        #expect(actions == [nil, .apply])
    }

    @Test("A missing processor is fetched once, so that a rollback stays, but again with another login")
    mutating func backfill() {
        let actions = [
            step(isSatisfied: true, missing: "arm64"), step(isSatisfied: true, missing: "arm64", isDue: true),
            step(request: 1, isSatisfied: true), step(request: 1, isSatisfied: true, missing: "arm64", isDue: true),
            step(image: "b", request: 1, isSatisfied: true, missing: "arm64", isDue: true),
        ]
        #expect(actions == [nil, .backfill, .update, nil, .backfill])
    }

    @Test("A restored app waits for its release, but not for ever")
    mutating func restore() {
        state.isRestored = true
        let actions = [step(isSatisfied: false), step(isSatisfied: false, isDue: true)]
        #expect(actions == [nil, .apply])
    }
}
