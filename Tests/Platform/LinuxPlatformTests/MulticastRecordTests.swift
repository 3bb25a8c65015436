import Testing
import Wire

@testable import LinuxPlatform

struct MulticastRecordTests {
    @Test("an address is a record of four or sixteen bytes, remembered for two minutes")
    func addresses() throws {
        let four = MulticastRecord.address(try #require(IPAddress("192.0.2.1")), of: "a.local", on: 2)
        #expect(four.key == MulticastRecordKey("a.local", .a) && four.data == [192, 0, 2, 1] && four.ttl == 120)
        let six = MulticastRecord.address(try #require(IPAddress("2001:db8::1")), of: "a.local", on: 2)
        #expect(six.key.kind == .aaaa && six.data.count == 16 && six.data.last == 1)
    }

    @Test("a website is what RFC 6763 has for a service")
    func website() {
        let records = MulticastRecord.httpService("a", at: "a.local", port: 8080, on: 2)
        let instance: [UInt8] = [1, 97, 5, 95, 104, 116, 116, 112, 4, 95, 116, 99, 112, 5, 108, 111, 99, 97, 108, 0]
        let host: [UInt8] = [1, 97, 5, 108, 111, 99, 97, 108, 0]
        #expect(
            records.map(\.key) == [
                MulticastRecordKey("a._http._tcp.local", .srv), MulticastRecordKey("a._http._tcp.local", .txt),
                MulticastRecordKey("_http._tcp.local", .ptr), MulticastRecordKey("_services._dns-sd._udp.local", .ptr),
            ])
        #expect(records.map(\.data) == [[0, 0, 0, 0, 0x1F, 0x90] + host, [0], instance, Array(instance.dropFirst(2))])
    }

    @Test("what is heard is an address only if it is a sound one")
    func heard() throws {
        func address(_ kind: MulticastRecordKey.Kind, _ data: [UInt8]) -> IPAddress? {
            DiscoveredRecord(key: MulticastRecordKey("a.local", kind), data: data, interface: 1, ipProtocol: 0).address
        }
        #expect(address(.a, [192, 0, 2, 1]) == IPAddress("192.0.2.1"))
        #expect(address(.a, [UInt8](repeating: 1, count: 16)) == nil)
        #expect(address(.aaaa, [1, 2, 3, 4]) == nil)
        #expect(address(.aaaa, try #require(IPAddress("::ffff:192.0.2.1")).bytes) == IPAddress("192.0.2.1"))
        #expect(address(.txt, [1, 2, 3, 4]) == nil)
    }
}
