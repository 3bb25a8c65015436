import Testing
import Wire

@testable import NodeCore

@Suite("A link's pauses are learned from false verdicts")
struct PauseEstimatorTests {
    /// The estimate at `second`, after silences that are given as start and length in milliseconds.
    private func delay(_ silences: [(Int, Int)], isWiFi: Bool = false, second: Int = 100) -> Duration {
        var pauses = PauseEstimator()
        for (start, length) in silences {
            let since = Instant.zero.advanced(by: .milliseconds(start))
            pauses.recordSilence(of: Bench.session, since: since, isWiFi: isWiFi)
            pauses.recordMessage(from: Bench.session, at: since.advanced(by: .milliseconds(length)))
        }
        return pauses.delay(to: Bench.session.node, at: Instant.zero.advanced(by: .seconds(second)))
    }

    @Test("a cable needs two pauses and Wi-Fi one, and they expire")
    func learning() {
        #expect(delay([(0, 40), (5000, 30)]) == .milliseconds(80))
        #expect(delay([(0, 40), (5000, 30)], second: 610) == .zero)
        #expect(delay([(0, 300)], isWiFi: true) == .milliseconds(600))
    }

    @Test("one burst, rare pauses and outages leave a cable without delay")
    func cleanCable() {
        #expect(delay([(0, 40), (100, 40), (200, 40)], second: 1) == .zero)
        #expect(delay([(0, 40), (90000, 40)]) == .zero)
        #expect(delay([(0, 40), (5000, 40), (10000, 2000), (13000, 40)], second: 14) == .zero)
    }
}
