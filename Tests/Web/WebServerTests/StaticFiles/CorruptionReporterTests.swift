import Foundation
import Releases
import Testing

@testable import WebServer

struct CorruptionReporterTests {
    @Test("the handler's stack doesn't get deeper with each report")
    func stackDepth() async {
        let reporter = CorruptionReporter()
        await confirmation(expectedCount: 100) { wasCalled in
            reporter.setHandler { _, _ in
                #expect(Thread.callStackReturnAddresses.count < 100)
                wasCalled()
            }
            for _ in 0..<100 { reporter.report(ObjectID(hashing: []), isBroken: false) }
        }
    }
}
