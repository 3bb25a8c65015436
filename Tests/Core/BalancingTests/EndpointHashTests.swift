import Balancing
import Testing
import Wire

@Suite("The endpoint hash of a share announcement")
struct EndpointHashTests {
    @Test("has the value that other versions send")
    func knownValue() {
        #expect(ShareAnnouncement.hashEndpoints(of: [.v4(0xC000_0201)], ports: [80, 443]) == 0x4D56_1686)
    }
}
