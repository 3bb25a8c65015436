@testable import Cards
import Testing

@Suite("Imager's network-config")
struct NetworkConfigTests {
    private static let key = "de443b92491739a98bf1b606463fb70af597738156efed414e693d37bb0f1ff6"

    private static func parse(accessPoints: String) throws(ImagerError) -> NetworkConfig {
        try NetworkConfig(parsing: "wifis: {wlan0: {access-points: {\(accessPoints)}}}")
    }

    @Test(
        "every version's form is read",
        arguments: [("1.9", "Home", key), ("2.0.11", "Home", key), ("2.0.11-open", "Praça", nil)])
    func forms(version: String, ssid: String, password: String?) throws {
        let (text, commandLine) = (Fixture.text("\(version)/network-config"), Fixture.text("\(version)/cmdline.txt"))
        let config = try NetworkConfig(parsing: text, commandLine: commandLine)
        #expect(config.wifi?.ssid == ssid && config.wifi?.password == password)
        #expect(config.country == "PT" && config.ignored.names.isEmpty)
        for variant in Fixture.resaved(text) {
            #expect(try NetworkConfig(parsing: variant, commandLine: commandLine) == config)
        }
    }

    @Test("the file's country wins over the command line's, of which the last counts")
    func country() throws {
        let line = "cfg80211.ieee80211_regdom=DE\n cfg80211.ieee80211_regdom=FR\r\n"
        #expect(try NetworkConfig(parsing: Fixture.text("2.0.11/network-config"), commandLine: line).country == "PT")
        #expect(try NetworkConfig(parsing: Fixture.text("1.9/network-config"), commandLine: line).country == "FR")
        #expect(try NetworkConfig(parsing: Fixture.text("1.9/network-config")).country == nil)
    }

    @Test("version 1.9 doesn't escape the name", arguments: [#"Bea's "fast" one"#, #"up\new"#, "Praça", "a\": b", "家"])
    func unescapedNames(ssid: String) throws {
        let text = Fixture.text("1.9/network-config").replacing("Home", with: ssid)
        #expect(try NetworkConfig(parsing: text).wifi?.ssid == ssid)
    }

    @Test(
        "escapes are bytes if they are UTF-8, and characters otherwise",
        arguments: [(#""\xe5\xae\xb6""#, "家"), (#""Pra\xe7a""#, "Praça"), (#""a\"\\""#, #"a"\"#), ("0123", "0123")])
    func escapedNames(written: String, ssid: String) throws {
        #expect(try Self.parse(accessPoints: "\(written): {}").wifi?.ssid == ssid)
    }

    @Test(
        "Netplan's other spellings are read",
        arguments: [
            ("{}", nil), ("", nil), ("{password: ''}", nil), ("{hidden: true}", nil),
            ("{password: 00123456}", "00123456"),
            ("{auth: {key-management: psk, password: abcdefgh}}", "abcdefgh"),
        ])
    func passwords(settings: String, password: String?) throws {
        let wifi = try #require(try Self.parse(accessPoints: "Home: \(settings)").wifi)
        #expect(wifi.password == password)
    }

    @Test(
        "a network that can't be joined is an error, and never an open network",
        arguments: [
            "Home: {pasword: secret12}", "Home: secret12", "Home: {password: [secret12]}", "'': {}", "",
            "Home: {auth: {key-management: eap, password: secret12}}", "Home: {auth: {key-management: psk}}",
            "Home: , password: secret12", String(repeating: "é", count: 17) + ": {}",
        ])
    func unusable(accessPoints: String) throws {
        let error = try #require(throws: ImagerError.self) { try Self.parse(accessPoints: accessPoints) }
        #expect(!error.description.contains("secret"))
    }

    @Test("fixed addresses and further networks are reported")
    func ignored() throws {
        let config = try NetworkConfig(
            parsing: """
                network:
                  ethernets: {eth0: {dhcp4: no, addresses: [10.0.0.2/24]}}
                  wifis: {wlan0: {access-points: {One: {password: abcdefgh, band: 5GHz}, Two: {}}}}
                  vlans: {a: 1}
                """)
        #expect(config.wifi?.ssid == "One")
        #expect(config.ignored.names == ["dhcp4", "addresses", "vlans", "band", "all Wi-Fi networks but the first"])
    }
}
