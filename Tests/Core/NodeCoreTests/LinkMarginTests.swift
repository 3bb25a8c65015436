import Membership
import Testing

@testable import NodeCore

@Suite("The margin that a link adds to timeouts")
struct LinkMarginTests {
    private func margin(delay: Int = 0, loss: Double = 0, isWiFi: Bool = false) -> Duration {
        var quality = LinkQuality()
        (quality.delay, quality.loss) = (.milliseconds(delay), loss)
        return LinkMargin.margin(for: quality, isWiFi: isWiFi)
    }

    @Test("a healthy cable has none")
    func cable() { #expect(margin() == .zero) }

    @Test("it grows with delay and loss, up to a limit")
    func growth() {
        #expect(margin(delay: 30, isWiFi: true) == .milliseconds(100))
        #expect(margin(delay: 30, loss: 0.05) == .milliseconds(130))
        #expect(margin(delay: 30, loss: 1) == .milliseconds(400))
    }
}
