import Testing

@testable import Mirrors
@testable import Settings

@Suite("The settings of mirrors")
struct MirrorSettingsTests {
    private func parse(_ entries: String...) -> Configuration.LoadResult {
        let tables = entries.enumerated().map { #"{ name = "m\#($0)", key_id = "id", \#($1) }"# }
        return Configuration.parse("mirror = [\(tables.joined(separator: ", "))]", file: "f", hostName: "oak")
    }

    @Test(
        "a mistake names its key, and never the secret",
        arguments: [
            ("secret", #"bucket = "site""#), ("secret", #"bucket = "site", secret = "hush\nhush""#),
            ("bucket", #"bucket = "site/www", secret = "hush""#), ("bucket", #"bucket = "", secret = "hush""#),
            ("prefix", #"bucket = "site", secret = "hush", prefix = "a/../b""#),
            ("endpoint", #"bucket = "site", secret = "hush", endpoint = "ftp://example.org""#),
            ("region", #"bucket = "site", secret = "hush", region = "x.test/""#),
        ])
    func mistakes(key: String, fields: String) {
        let errors = parse(fields).problems.errors
        #expect(errors.map(\.path) == ["mirror[0].\(key)"] && !"\(errors)".contains("hush"))
    }

    @Test("two mirrors can't have the same place, however it is spelled")
    func samePlace() {
        let bucket = #"bucket = "site", secret = "hush", "#
        #expect(parse(bucket + #"prefix = "/a""#, bucket + #"prefix = "a//""#).isRejected)
        let mirrors = parse(bucket + #"prefix = "a""#, bucket + #"prefix = """#).configuration?.mirrors
        #expect(mirrors?.map(\.bucket.prefix) == ["a/", ""])
    }

    @Test(
        "a mirror can't write where its site's source reads",
        arguments: [
            (#"prefix = """#, true), (#"prefix = "www""#, true), (#"prefix = "ww""#, false),
            (#"prefix = "www/upload""#, false), (#"site = "blog.example.org""#, false),
        ])
    func belowSource(fields: String, isRejected: Bool) {
        let text = """
            source = [{ bucket = "site", \(fields) }]
            mirror = [{ name = "spare", bucket = "site", prefix = "www", key_id = "id", secret = "hush" }]
            """
        let errors = Configuration.parse(text, file: "f", hostName: "oak").problems.errors
        #expect(errors.map(\.path) == (isRejected ? ["mirror[0].bucket"] : []))
    }
}
