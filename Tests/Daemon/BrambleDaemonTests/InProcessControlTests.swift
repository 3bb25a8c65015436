import ControlAPI
import Foundation
import Testing

@testable import BrambleDaemon

struct InProcessControlTests {
    @Test("the handler's stack doesn't get deeper with each request")
    func stackDepth() async {
        let control = InProcessControl()
        await confirmation(expectedCount: 100) { wasCalled in
            control.setHandler { call in
                #expect(Thread.callStackReturnAddresses.count < 100)
                wasCalled()
                call.respond(ControlReply.unavailable)
            }
            for _ in 0..<100 { _ = await control.execute(GetStatus(), as: .root) }
        }
    }
}
