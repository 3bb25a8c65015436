import Balancing
import Testing

@testable import Apps

@Suite("The host of a service's HTTP check")
struct ServiceHostSelectorTests {
    private var selector = ServiceHostSelector()

    /// Runs one check against a server with these statuses per host, and expects its requests and its result.
    private mutating func expect(_ statuses: [String: UInt16], asks expected: [String], passes: Bool) async {
        var asked: [String] = []
        let problem = await selector.run(hosts: ["name", "address", "localhost"]) { host in
            asked.append(host)
            guard let status = statuses[host] else { return .connectionRefused }
            return status == 200 ? nil : .badStatus(status)
        }
        #expect(asked == expected && (problem == nil) == passes, "\(statuses)")
    }

    @Test("the accepted host is remembered until the service rejects it")
    mutating func remembers() async {
        await expect(["name": 400, "address": 200], asks: ["name", "address"], passes: true)
        await expect(["address": 200], asks: ["address"], passes: true)
        await expect([:], asks: ["address"], passes: false)
        await expect(["name": 200, "address": 400], asks: ["address", "name"], passes: true)
    }

    @Test("a service that answers only for localhost passes")
    mutating func localhost() async {
        let statuses: [String: UInt16] = ["name": 503, "address": 301, "localhost": 200]
        await expect(statuses, asks: ["name", "address", "localhost"], passes: true)
        await expect(statuses, asks: ["localhost"], passes: true)
    }

    @Test("a standby gets one request per check, and passes as soon as it is promoted")
    mutating func standby() async {
        let statuses: [String: UInt16] = ["name": 503, "address": 503, "localhost": 400]
        await expect(statuses, asks: ["name", "address", "localhost"], passes: false)
        await expect(statuses, asks: ["address"], passes: false)
        await expect(["address": 200], asks: ["address"], passes: true)
    }
}
