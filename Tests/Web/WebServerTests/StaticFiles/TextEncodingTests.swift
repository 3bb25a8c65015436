import Testing

@testable import WebServer

/// What `Content-Type` says about the encoding of a text.
@Suite("Encodings of texts")
struct TextEncodingTests {
    private func charset(_ type: String, _ text: [UInt8], isWholeFile: Bool = true) -> String? {
        let value = TextEncoding.contentType("\(type); charset=utf-8", prefixBytes: text, isWholeFile: isWholeFile)
        guard value != type else { return nil }
        #expect(value.hasPrefix(type + "; charset="))
        return String(value.dropFirst(type.count + 10))
    }

    private static let german: [UInt8] = Array("M\u{FC}ller".unicodeScalars.map { UInt8($0.value) })

    // What browsers do with each of these is written in the HTML standard, "prescan a byte stream".
    @Test(
        "a page's own word is believed where browsers believe it",
        arguments: [
            ("<meta charset=iso-8859-1>", "windows-1252"), ("<META CHARSET=\"ISO-8859-2\">", "iso-8859-2"),
            ("<meta charset='koi8-r'/>", "koi8-r"), ("<meta/charset=sjis>", "shift_jis"),
            ("<meta\n charset = \" latin1 \" >", "windows-1252"), ("<meta name=a charset=euc-kr>", "euc-kr"),
            ("<!doctype html><html lang=de><head><title>x</title><meta charset=big5>", "big5"),
            ("<meta http-equiv=\"Content-Type\" content=\"text/html; charset=iso-8859-15\">", "iso-8859-15"),
            ("<meta content='text/html;CHARSET = windows-1251;x' http-equiv=content-type>", "windows-1251"),
            ("<meta http-equiv=content-type content='a charset b charset=\"gb2312\"'>", "gbk"),
            ("<meta charset=nonsense><meta charset=latin2>", "iso-8859-2"),
            ("<meta charset=latin2 charset=latin1>", "iso-8859-2"), ("<!--><meta charset=latin2>-->", "iso-8859-2"),
            ("<!-- a > b --><meta charset=latin2>", "iso-8859-2"), ("<metadata><meta charset=latin2>", "iso-8859-2"),
            ("<meta charset=utf-16>", "utf-8"), ("<meta charset=x-user-defined>", "windows-1252"),
            ("<?xml version='1.0' encoding='iso-8859-2'?><html>", "iso-8859-2"),
            ("<?xml encoding='latin1'?><meta charset=latin2>", "iso-8859-2"),
        ])
    func declared(page: String, encoding: String) {
        #expect(charset("text/html", Array(page.utf8) + Self.german) == encoding)
    }

    @Test(
        "what only looks like a page's word is none",
        arguments: [
            "", "<!-- <meta charset=latin2> -->", "<a title='<meta charset=latin2>'>", "<meta charset=nonsense>",
            "<meta content='text/html; charset=latin2'>", "<meta http-equiv=refresh content='charset=latin2'>",
            "<meta http-equiv=content-type content='charset=\"latin2'>", "<metacharset=latin2>", "meta charset=latin2>",
            "<meta charset=latin2", "<meta charset='latin2", "<meta charset", "<meta charset=", "<", "</", "<!--",
            "<a b='",
            "<meta charset='latin2\r\nSet-Cookie: x'>", "<!x <meta charset=latin2>", "<?php <meta charset=latin2 ?>",
            String(repeating: " ", count: 1005) + "<meta charset=latin2>",
        ])
    func undeclared(page: String) {
        #expect(charset("text/html", Array(page.utf8)) == "utf-8")
        // Not UTF-8 and without a word: the browser guesses.
        #expect(charset("text/html", Array(page.utf8) + Self.german) == nil)
    }

    @Test(
        "style sheets and XML say it in their own ways",
        arguments: [
            ("text/css", "@charset \"iso-8859-1\";", "windows-1252"), ("text/css", "@charset 'iso-8859-1';", nil),
            ("text/css", " @charset \"iso-8859-1\";", nil), ("text/css", "@charset \"iso-8859-1\"", nil),
            ("text/css", "<meta charset=latin2>", nil), ("text/css", "@charset \"utf-16\";", "utf-8"),
            ("image/svg+xml", "<?xml version=\"1.0\" encoding=\"ISO-8859-1\"?>", "windows-1252"),
            ("text/xml", "<?xml version='1.0' encoding = 'euc-jp' ?>", "euc-jp"),
            ("text/xml", "<?xml ?><a encoding='big5'>", nil),
            ("application/xhtml+xml", "<?xml encoding='latin2'?><meta charset='latin1'/>", "iso-8859-2"),
            ("application/xhtml+xml", "<meta charset='latin1'/>", nil), ("text/plain", "<meta charset=latin2>", nil),
        ] as [(String, String, String?)])
    func otherTypes(type: String, text: String, encoding: String?) {
        #expect(charset(type, Array(text.utf8) + Self.german) == encoding)
        if encoding == nil { #expect(charset(type, Array(text.utf8)) == "utf-8") }
    }

    @Test("a byte order mark decides before any word", arguments: ["text/html", "text/css", "text/xml", "text/plain"])
    func marks(type: String) {
        let word = Array("<meta charset=latin2>".utf8)
        #expect(charset(type, [0xEF, 0xBB, 0xBF] + word) == "utf-8")
        #expect(charset(type, [0xFF, 0xFE] + word) == "utf-16le")
        #expect(charset(type, [0xFE, 0xFF] + word) == "utf-16be")
    }

    @Test("a text that is cut off in the middle of a character is UTF-8 all the same; one that ends there is not")
    func cutOff() {
        let text = Array("漢字".utf8)
        for length in 1...text.count {
            let isWholeFile = length % 3 == 0
            #expect(charset("text/plain", Array(text.prefix(length)), isWholeFile: false) == "utf-8")
            #expect(charset("text/plain", Array(text.prefix(length))) == (isWholeFile ? "utf-8" : nil))
        }
        #expect(charset("text/plain", [0x61, 0xE4], isWholeFile: false) == "utf-8")
        #expect(charset("text/plain", [0xE4, 0x61], isWholeFile: false) == nil)
    }

    @Test("what is no text has no encoding")
    func binary() {
        #expect(TextEncoding.contentType("image/png", prefixBytes: Self.german, isWholeFile: true) == "image/png")
    }
}
