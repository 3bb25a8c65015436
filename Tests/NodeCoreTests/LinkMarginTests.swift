import Membership
import Testing

@testable import NodeCore

@Suite("The margin that a link adds to timeouts")
struct LinkMarginTests {
    private func margin(delay: Int = 0, loss: Double = 0, isWiFi: Bool = false, interval: Int = 20) -> Duration {
        var quality = LinkQuality()
        (quality.delay, quality.loss) = (.milliseconds(delay), loss)
        return LinkMargin.margin(for: quality, isWiFi: isWiFi, interval: .milliseconds(interval))
    }

    @Test("a healthy cable has none", arguments: [10, 20, 1000])
    func cable(_ interval: Int) { #expect(margin(interval: interval) == .zero) }

    @Test("it grows with delay and loss, up to a limit")
    func growth() {
        #expect(margin(delay: 30, isWiFi: true) == .milliseconds(100))
        #expect(margin(delay: 30, loss: 0.05) == .milliseconds(130))
        #expect(margin(delay: 30, loss: 1) == .milliseconds(400))
    }

    @Test("an interval that is long enough for the link alone decides the timeouts")
    func setInterval() {
        #expect(margin(delay: 160, isWiFi: true, interval: 200) == .zero)
        #expect(margin(delay: 160, interval: 100) == .milliseconds(80))
    }
}
