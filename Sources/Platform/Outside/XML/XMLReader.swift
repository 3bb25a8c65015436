internal import CExpat

/// Parses untrusted XML with libexpat. A document type declaration is an error, so no entity is ever expanded.
public enum XMLReader {
    /// The default max size of a document, in bytes.
    public static let maxSize = 1 << 20
    /// The max nesting of elements.
    public static let maxDepth = 32
    /// The max number of elements.
    public static let maxElements = 50_000

    /// The root element; nil if the document is malformed, has a document type declaration, or exceeds a limit.
    public static func parse(_ bytes: [UInt8], maxSize: Int = maxSize) -> XMLTree? {
        guard bytes.count <= maxSize, let parser = XML_ParserCreate(nil) else { return nil }
        defer { XML_ParserFree(parser) }
        let builder = TreeBuilder(parser)
        XML_SetUserData(parser, Unmanaged.passUnretained(builder).toOpaque())
        XML_SetStartDoctypeDeclHandler(parser) { context, _, _, _, _ in TreeBuilder.from(context)?.abort() }
        XML_SetStartElementHandler(parser) { context, name, _ in
            if let name { TreeBuilder.from(context)?.startElement(String(cString: name)) }
        }
        XML_SetEndElementHandler(parser) { context, _ in TreeBuilder.from(context)?.endElement() }
        XML_SetCharacterDataHandler(parser) { context, text, count in
            let bytes = UnsafeRawBufferPointer(start: text, count: Int(count))
            TreeBuilder.from(context)?.append(String(decoding: bytes, as: UTF8.self))
        }
        let status = bytes.withUnsafeBytes {
            XML_Parse(parser, $0.baseAddress?.assumingMemoryBound(to: CChar.self), Int32($0.count), 1)
        }
        return status == XML_STATUS_OK ? builder.root : withExtendedLifetime(builder) { nil }
    }
}

/// Builds the tree from the parser's callbacks.
private final class TreeBuilder {
    private let parser: XML_Parser
    private var open: [XMLTree] = []
    private var elementCount = 0
    private(set) var root: XMLTree?

    init(_ parser: XML_Parser) { self.parser = parser }

    static func from(_ context: UnsafeMutableRawPointer?) -> TreeBuilder? {
        context.map { Unmanaged<TreeBuilder>.fromOpaque($0).takeUnretainedValue() }
    }

    func abort() { XML_StopParser(parser, 0) }

    func startElement(_ name: String) {
        elementCount += 1
        open.append(XMLTree(name.split(separator: ":").last.map(String.init) ?? name))
        if open.count > XMLReader.maxDepth || elementCount > XMLReader.maxElements { abort() }
    }

    func append(_ text: String) {
        if !open.isEmpty { open[open.count - 1].text += text }
    }

    func endElement() {
        guard let element = open.popLast() else { return }
        if open.isEmpty { root = element } else { open[open.count - 1].children.append(element) }
    }
}
