import HomeRecords
import Homes
import Testing
import Wire

struct SharedNamesTests {
    private let names = SharedNames([HostName("www.example.org")].compactMap { $0 })

    private func home(_ position: UInt8, _ addresses: [String] = [], role: Home.Role = .full) -> Home {
        Home(
            publicKey: [UInt8](repeating: position, count: 32), name: "h\(position)",
            addresses: addresses.compactMap { HomeAddress($0) }, role: role, position: UInt32(position))
    }

    @Test(
        "both homes advise a tunnel in the same home", arguments: ["www.example.org", "http://WWW.example.org:8080/"])
    func shared(address: String) throws {
        let (first, second) = (home(0, [address]), home(1))
        let here = try #require(names.problem(between: first, and: second, dnsNames: [:]))
        let there = try #require(names.problem(between: second, and: first, dnsNames: [:]))
        #expect(here.contains("home address h0") && here != there && there.replacing("` there", with: "`") == here)
    }

    @Test("any other address will do, and so will the shared one for a home that lacks the tunnel")
    func usable() {
        let first = home(0, ["www.example.org"])
        #expect(names.problem(between: first, and: home(1, ["link.example.org"]), dnsNames: [:]) == nil)
        #expect(names.problem(between: first, and: home(1), dnsNames: ["h0": "home.example.org"]) == nil)
        #expect(names.problem(between: first, and: home(1, role: .follower), dnsNames: [:]) == nil)
        #expect(names.problem(with: []) == nil)
    }
}
