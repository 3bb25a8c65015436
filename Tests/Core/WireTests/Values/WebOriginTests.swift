import Testing
import Wire

@Suite("Addresses of web servers")
struct WebOriginTests {
    @Test(
        "an address is read, and written as it is usual",
        arguments: [
            ("https://Example.org", "https://example.org", 443), ("http://example.org:80/", "http://example.org", 80),
            ("HTTP://a.b:8080/Base/", "http://a.b:8080/Base", 8080),
            ("https://[FD00::1]:8443", "https://[fd00::1]:8443", 8443),
            ("http://192.0.2.7/a//", "http://192.0.2.7/a", 80),
        ])
    func reads(text: String, written: String, port: UInt16) throws {
        let origin = try #require(WebOrigin(text))
        #expect("\(origin)" == written && origin.port == port)
        #expect(WebOrigin("\(origin)") == origin)
    }

    @Test(
        "anything else is none",
        arguments: [
            "", "example.org", "ftp://example.org", "https://", "https:///a", "https://a b", "https://a@b",
            "https://a:0",
            "https://a:99999", "https://a:8x", "https://[::1", "https://[a.b]", "https://a?b", "https://a/#b",
            "https://a\r\nHost: b", "https://ä.example",
        ])
    func refuses(text: String) { #expect(WebOrigin(text) == nil) }
}
