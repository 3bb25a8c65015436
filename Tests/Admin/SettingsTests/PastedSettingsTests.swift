import ClusterState
import Testing

@testable import BackupRestore
@testable import Settings

@Suite("Names and addresses as people paste them")
struct PastedSettingsTests {
    /// Expects that a file, `config apply` and `config set` all store `typed` as `stored`.
    private func expect(_ kind: String, _ typed: String, is stored: String) throws {
        let node = try #require(LineParser.value("{ \(stored) }"))
        let expected: SettingValues = [SettingKey([kind, "my-blog"]): node.line]
        let (text, editor) = ("\(kind) = [{ name = 'My Blog', \(typed) }]", try Sample.editor(""))
        #expect(try Sample.values(text) == expected)
        #expect(SettingValues().applying(try editor.apply(text, name: "f").edits) == expected)
        #expect(SettingValues().applying(try editor.set("\(kind).My Blog", to: "{ \(typed) }")) == expected)
    }

    @Test(
        "a name is converted, unless it is valid or may be a secret",
        arguments: [
            ("Phone", "phone"), (" Jörg’s Café (2) ", "joergs-cafe-2"), ("a--b-", "a--b-"),
            ("ntfy.sh/Hush", "ntfy.sh/Hush"), ("..", ".."), ("博客", "博客"),
        ])
    func names(typed: String, stored: String) { #expect(Pasted.name(typed) == stored) }

    @Test(
        "a page of a repository names its branch and folder",
        arguments: [
            ("github.com", "", ""), ("github.com", "?tab=readme-ov-file#readme", ""), ("github.com", "/pulls", ""),
            ("github.com", "/tree/main/my%20docs", ", branch = 'main', folder = 'my docs'"),
            ("github.com", "/tree/feature/new", ", branch = 'feature/new'"),
            ("github.com", "/blob/main/content/post.md", ", branch = 'main'"),
            ("github.com", "/blob/main/docs/index.html", ", branch = 'main', folder = 'docs'"),
            ("gitlab.com/group", "/-/tree/pages?ref_type=heads", ", branch = 'pages'"),
            ("codeberg.org", "/src/branch/pages/README.md", ", branch = 'pages'"),
            ("git.example.org:3000", "/src/branch/main/www", ", branch = 'main', folder = 'www'"),
            ("bitbucket.org", "/src/master/", ", branch = 'master'"),
        ])
    func repositories(host: String, page: String, fields: String) throws {
        for start in ["", "https://", " git clone https://"] {
            try expect(
                "source", "repository = '\(start)\(host)/me/blog\(page)'",
                is: "repository = 'https://\(host)/me/blog'\(fields)")
        }
    }

    @Test(
        "an address of a bucket fills the other fields",
        arguments: [
            ("s3://site/www/", "prefix = 'www/'"), ("arn:aws:s3:::site/www/*", "prefix = 'www/'"),
            ("https://site.s3.eu-west-1.amazonaws.com/index.html", "region = 'eu-west-1'"),
            ("http://site.s3-website-us-east-1.amazonaws.com", "region = 'us-east-1'"),
            (
                "https://s3.console.aws.amazon.com/s3/buckets/site?region=eu-west-1&prefix=a%2F",
                "region = 'eu-west-1', prefix = 'a/'"
            ),
            ("https://0a1b.eu.r2.cloudflarestorage.com/site", "endpoint = 'https://0a1b.eu.r2.cloudflarestorage.com'"),
            ("dash.cloudflare.com/0a1b/r2/default/buckets/site", "endpoint = 'https://0a1b.r2.cloudflarestorage.com'"),
            ("site.fsn1.your-objectstorage.com", "endpoint = 'https://fsn1.your-objectstorage.com', region = 'fsn1'"),
            ("s3.wasabisys.com/site", "endpoint = 'https://s3.wasabisys.com'"),
            (
                "https://site.fra1.cdn.digitaloceanspaces.com",
                "endpoint = 'https://fra1.digitaloceanspaces.com', region = 'fra1'"
            ),
            ("https://site.s3.fr-par.scw.cloud", "endpoint = 'https://s3.fr-par.scw.cloud', region = 'fr-par'"),
            ("gs://site", "endpoint = 'https://storage.googleapis.com'"),
            ("storage.googleapis.com/site/index.html", "endpoint = 'https://storage.googleapis.com'"),
            (
                "console.cloud.google.com/storage/browser/site;tab=objects",
                "endpoint = 'https://storage.googleapis.com'"
            ),
            ("https://site.s3.gra.io.cloud.ovh.net/", "endpoint = 'https://s3.gra.io.cloud.ovh.net', region = 'gra'"),
            (
                "https://f003.backblazeb2.com/file/site/index.html",
                "endpoint = 'https://s3.eu-central-003.backblazeb2.com', region = 'eu-central-003'"
            ),
            ("http://nas.local:9001/browser/site", "endpoint = 'http://nas.local:9000'"),
        ])
    func buckets(address: String, fields: String) throws {
        for start in ["bucket", "endpoint", "bucket = 'site', endpoint"] {
            try expect("source", "\(start) = '\(address)'", is: "bucket = 'site', \(fields)")
        }
        let expected = try Sample.file("backup = { bucket = 'site', \(fields) }").configuration?.backup
        let edits = try Sample.editor("").set("backup.bucket", to: address)
        #expect(try Sample.editor("", extra: edits).configuration.backup == expected)
    }

    @Test(
        "the fields of other sections are converted too",
        arguments: [
            ("alert", "url = 'ntfy.sh/Topic'", "url = 'https://ntfy.sh/Topic'"),
            ("alert", "url = 'homeassistant.local:8123/api'", "url = 'http://homeassistant.local:8123/api'"),
            ("alert", "url = 'a:b@ntfy.sh/t'", "url = 'https://ntfy.sh/t?bramble-login&auth=QmFzaWMgWVRwaQ'"),
            ("app", "port = 8000, names = ['https://A.example/']", "port = 8000, names = ['a.example']"),
            ("app", "port = 8000, routes = ['https://a.example/b/']", "port = 8000, routes = ['a.example/b']"),
            (
                "source", "bucket = 'site', endpoint = 's3.us-west-004.backblazeb2.com'",
                "bucket = 'site', endpoint = 'https://s3.us-west-004.backblazeb2.com', region = 'us-west-004'"
            ),
            (
                "source", "repository = 'me:hush@github.com/a/b/tree/x/y/z', branch = 'x/y'",
                "repository = 'https://github.com/a/b', token = 'me:hush', branch = 'x/y', folder = 'z'"
            ),
            (
                "source", "repository = 'git clone --depth 1 -b x/y git@github.com:a/b.git www/b'",
                "repository = 'git@github.com:a/b.git', branch = 'x/y'"
            ),
            (
                "source", "repository = 'git clone https://me@bitbucket.org/a/b.git', token = 'hush'",
                "repository = 'https://bitbucket.org/a/b.git', token = 'hush'"
            ),
            (
                "source", "repository = 'https://a@dev.azure.com/a/b/_git/c'",
                "repository = 'https://dev.azure.com/a/b/_git/c'"
            ),
            (
                "source", "repository = 'https://hush@github.com/a/b'",
                "repository = 'https://github.com/a/b', token = 'hush'"
            ),
        ])
    func entries(kind: String, typed: String, stored: String) throws { try expect(kind, typed, is: stored) }

    @Test(
        "a valid address keeps its meaning",
        arguments: [
            "repository = 'https://example.org/pub/git/tree/main'", "repository = 'git@github.com:me/blog.git'",
            "repository = 'https://gitlab.com/a/b/src/c'", "bucket = 'www.example.org'",
            "bucket = 'site', endpoint = 'https://example.org/site'",
            "bucket = 'site', endpoint = 'https://s3.eu-west-1.amazonaws.com'",
        ])
    func unchanged(fields: String) throws { try expect("source", fields, is: fields) }

    @Test(
        "a plain setting is converted in a file and in a command",
        arguments: [
            ("https.names", "['https://example.org/about']", #"["example.org"]"#),
            ("dns.names", "['example.org/', '*.example.org']", #"["example.org", "*.example.org"]"#),
            ("https.names", "['www.bücher.de']", #"["www.xn--bcher-kva.de"]"#),
            ("floating.mdns", "'http://Blog.local/'", #""blog""#),
            ("alerts.heartbeat", "'hc-ping.com/1'", #""https://hc-ping.com/1""#),
            ("sites.'https://a.example/'.names", "['http://b.example']", #"{ names = ["b.example"] }"#),
        ])
    func plain(path: String, typed: String, stored: String) throws {
        let values = try Sample.values("\(path) = \(typed)")
        #expect(Array(values.values) == [stored])
        #expect(SettingValues().applying(try Sample.editor("").set(path, to: typed)) == values)
    }

    @Test(
        "a refused URL is reported without its password", arguments: ["backup.endpoint", "update.from", "dns.server"])
    func password(path: String) {
        let message = Sample.message { try Sample.editor("").set(path, to: "me:hush@example.org/a") }
        #expect(message.contains("must be") && !message.contains("hush"))
    }

    @Test(
        "a host gets its ASCII form, unless it needs normalization",
        arguments: [
            ("https://www.Bücher.de/", "www.xn--bcher-kva.de"), ("faß.de", "xn--fa-hia.de"),
            ("пример.рф", "xn--e1afmkfd.xn--p1ai"), ("u\u{308}.de", "u\u{308}.de"), ("ａ.de", "ａ.de"),
        ])
    func hosts(typed: String, stored: String) { #expect(Pasted.host(typed) == stored) }
}
