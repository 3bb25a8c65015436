import SiteRules
import Testing

@testable import Releases

@Suite("The links of the start page")
struct LinkCheckTests {
    private func warnings(_ html: String, rules: String = "", _ context: LinkCheck.Context = .init()) throws -> [String]
    {
        let index = SiteIndex(try site("index.html", "app.js", "about/index.html", "img/My Cat.jpg"))
        return LinkCheck(index: index, redirects: RedirectRules(Array(rules.utf8)), context: context).warnings(
            for: html)
    }

    private static let mistakes: [(String, String)] = [
        ("<a href=/garden/><a href=/garden/about/>", "`/garden/* /:splat 200`"),
        ("<script src='/a/b/app.js?v=1'></script>", "made for /a/b/,"),
        ("<meta http-equiv=refresh content='0; url=/garden/about/'>", "made for /garden/,"),
        ("<a href='&#x2F;garden&#x2F;about&#x2F;'>", "made for /garden/,"),
        ("<base href=/garden/><a href=about/>", "<base href=\"/garden/\">"),
        ("<a href=http://localhost:1313/about/>", "made for localhost:1313/,"),
        ("<a href=https://example.org/about/>", "made for example.org/,"),
        ("<a href=//me.github.io/project/about/>", "made for me.github.io/project/,"),
        (#"<img src="file:///C:\Users\me\a.jpg"><IMG SRC="C:\b.jpg">"#, "on your computer"),
        ("<img src=img%5Ca.jpg>", "backslash"), ("<link rel=stylesheet href = 'a b.css'>", "doesn't have: a b.css."),
    ]

    @Test("get one warning that names the cause", arguments: mistakes)
    func cause(html: String, expected: String) throws {
        let found = try warnings(html)
        #expect(found.count == 1 && found[0].contains(expected), "\(found)")
    }

    @Test(
        "get none if they work in a browser",
        arguments: [
            #"<img alt="a > b" src="img\My Cat.jpg"><img src=IMG/my%20cat.JPG><a href=../about#a><a href=./>"#,
            "<a href=#a><a href=mailto:a@b><img src=data:,a><a href='{{ url }}'><a href=/.bramble/>",
            "<script>'<img src=a>'</SCRIPT><!-- <img src=a> --><link rel=canonical href=/a>",
            "<a href=https://me.github.io/project/><a href=https://example.org><a href=http://localhost:8123>",
        ])
    func working(html: String) throws { #expect(try warnings(html) == []) }

    @Test("may lead to rules, apps and the fallback, but a page is no script")
    func elsewhere() throws {
        var context = LinkCheck.Context()
        (context.appPaths, context.hasFallback) = (["/shop"], true)
        #expect(try warnings("<img src=/shop/a.png><a href=/users/7>", context) == [])
        #expect(try warnings("<a href=/old><a href=/b>", rules: "/old /about/\n/* /index.html 200") == [])
        let script = "<script src=/garden/app.js></script>"
        #expect(try warnings(script, rules: "/garden/* /:splat 200") == [])
        #expect(try warnings(script, rules: "/* /index.html 200").count == 1)
        #expect(try warnings(script, context).count == 1)
    }
}
