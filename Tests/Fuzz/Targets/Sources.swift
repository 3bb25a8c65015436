import Publishing

@testable import Deploying

extension FuzzTarget {
    /// What a linked home stores about a source, a release's origin, and a build's output.
    static let sourceState = FuzzTarget("source-state", maxLength: 4096) {
        [SourceState().bytes, PreviewQueue().bytes, Array("preview 3fa9c1d of a: \u{1B}[1mb\r\n".utf8)]
    } check: { bytes throws(Violation) in
        let (state, queue) = (SourceState(bytes), PreviewQueue(bytes))
        try require(SourceState(state.bytes) == state, "a state changes when it is stored")
        try require(PreviewQueue(queue.bytes).entries.count == queue.entries.count, "previews get lost")
        let text = String(decoding: bytes, as: UTF8.self)
        if let origin = SourceOrigin(text) {
            try require(origin.id.utf8.count == 7, "a commit has another length")
        }
        try require(PreviewQueue.matches(text, "*"), "a star doesn't match")
        try require(!BuildLog.text(of: bytes).utf8.contains(0x0D), "a log has a carriage return")
    }
}
