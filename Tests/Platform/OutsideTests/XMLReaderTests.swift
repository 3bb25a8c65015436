import Outside
import Testing

@Suite("Reading XML")
struct XMLReaderTests {
    private func parse(_ text: String) -> XMLTree? { XMLReader.parse(Array(text.utf8)) }

    @Test("prefixes and attributes are dropped, and references and CDATA become text")
    func content() {
        let tree = parse(#"<?xml version="1.0"?><s:a xmlns:s="x"><b c="d">1 &lt; &#233;<![CDATA[<&>]]></b><b/></s:a>"#)
        #expect(tree == XMLTree("a", children: [XMLTree("b", "1 < é<&>"), XMLTree("b")]))
    }

    @Test("a serialized tree is read back")
    func roundTrip() {
        let tree = XMLTree("a", children: [XMLTree("b", children: [XMLTree("c", #""<&>" ]]>"#)])])
        #expect(parse(tree.serialized(namespace: "urn:x")) == tree)
    }

    @Test(
        "malformed documents, and all with a document type, are refused",
        arguments: ["", "<a>", "<a></b>", "<a/><a/>", "<a>&e;</a>", #"<!DOCTYPE a [<!ENTITY e "x">]><a>&e;</a>"#])
    func refused(text: String) { #expect(parse(text) == nil) }

    @Test("depth, size and the number of elements are limited")
    func limits() {
        func nested(_ depth: Int) -> String {
            String(repeating: "<a>", count: depth) + String(repeating: "</a>", count: depth)
        }
        #expect(parse(nested(XMLReader.maxDepth)) != nil)
        #expect(parse(nested(XMLReader.maxDepth + 1)) == nil)
        #expect(parse("<a>" + String(repeating: "<b/>", count: XMLReader.maxElements) + "</a>") == nil)
        #expect(parse("<a>" + String(repeating: "x", count: XMLReader.maxSize) + "</a>") == nil)
    }
}
