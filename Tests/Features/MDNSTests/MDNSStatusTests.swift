import Testing
import Wire

@testable import MDNS

struct MDNSStatusTests {
    private static let (one, two) = (IPAddress.v4(0x0A00_0001), IPAddress.v4(0x0A00_0002))

    @Test(
        "each change is told once",
        arguments: [
            (nil, .starting, false),
            (nil, .published([one]), true),
            (.published([one]), .published([one]), false),
            (.published([one]), .published([one, two]), true),
            (.published([one]), .watching([one]), true),
            (.watching([]), .watching([one]), false),
            (nil, .conflict(with: [one]), true),
            (.conflict(with: [one]), .conflict(with: [one, two]), false),
            (.conflict(with: [one]), .starting, false),
            (.conflict(with: [one]), .published([two]), true),
            (.unavailable(.avahiNotRunning), .unavailable(.avahiNotRunning), false),
            (.unavailable(.avahiNotRunning), .unavailable(.failed("no")), true),
        ] as [(MDNSStatus?, MDNSStatus, Bool)])
    func news(last: MDNSStatus?, now: MDNSStatus, isNews: Bool) {
        #expect(now.shouldLog(after: last) == isNews)
    }
}
