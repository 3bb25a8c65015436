internal import CYAML

/// Builds a ``YAMLValue`` from libyaml's events. Errors name only a line, because the text may contain secrets.
struct YAMLParser {
    private enum Event {
        case scalar(String, isPlain: Bool)
        case alias(String)
        case listStart, tableStart, collectionEnd
        case streamEnd
        /// The start of the stream, or the start or end of a document.
        case boundary
    }

    /// A value, and its text if it is a scalar. As a key, `null` is text too.
    private typealias Node = (value: YAMLValue, text: String?)

    private let parser: UnsafeMutablePointer<yaml_parser_t>
    private var anchors: [String: Node] = [:]
    /// The current event, with its anchor and line.
    private var event = Event.boundary
    private var anchor: String?
    private var line = 1

    /// Parses a stream of at most one document. `text` must be within ``YAMLLimits``.
    static func parse(_ text: String) throws(ImagerError) -> YAMLValue {
        // libyaml keeps pointers to both.
        let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
        let input = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: text.utf8.count + 1)
        defer {
            parser.deallocate()
            input.deallocate()
        }
        guard yaml_parser_initialize(parser) == 1 else { throw ImagerError("there isn't enough memory to read it") }
        defer { yaml_parser_delete(parser) }
        yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING)
        yaml_parser_set_input_string(parser, input.baseAddress, input.initialize(fromContentsOf: text.utf8))
        var reader = YAMLParser(parser)
        return try reader.readStream()
    }

    private init(_ parser: UnsafeMutablePointer<yaml_parser_t>) { self.parser = parser }

    private mutating func readStream() throws(ImagerError) -> YAMLValue {
        while case .boundary = event { try advance() }
        if case .streamEnd = event { return .null }
        let root = try readNode().value
        try advance()  // to the end of the document
        try advance()
        guard case .streamEnd = event else { throw Self.syntaxError(line: line) }
        return root
    }

    /// Reads the node that starts at the current event, and stops at its last event.
    private mutating func readNode() throws(ImagerError) -> Node {
        let anchor = anchor
        let node: Node
        switch event {
        case .scalar(let text, let isPlain):
            node = (isPlain && ["", "~", "null", "Null", "NULL"].contains(text) ? .null : .text(text), text)
        case .alias(let name):
            guard let target = anchors[name] else { throw Self.syntaxError(line: line) }
            node = target
        case .listStart:
            var elements: [YAMLValue] = []
            while try advanceInCollection() { elements.append(try readNode().value) }
            node = (.list(elements), nil)
        case .tableStart: node = (.table(try readFields()), nil)
        case .collectionEnd, .streamEnd, .boundary: throw Self.syntaxError(line: line)
        }
        if let anchor { anchors[anchor] = node }
        return node
    }

    private mutating func readFields() throws(ImagerError) -> [YAMLValue.Field] {
        var fields: [YAMLValue.Field] = []
        var firstLines: [YAMLValue: Int] = [:]
        var duplicates: [(key: String, line: Int)] = []
        while try advanceInCollection() {
            let keyLine = line
            let key = try readNode()
            let identity = key.text.map(YAMLValue.text) ?? key.value
            if let first = firstLines[identity] {
                duplicates.append((key.text ?? "", first))
            } else {
                firstLines[identity] = keyLine
            }
            try advance()
            fields.append(YAMLValue.Field(key: key.text ?? "", value: try readNode().value))
        }
        if let first = duplicates.min(by: <) { throw ImagerError("the setting in line \(first.line) is there twice") }
        return fields
    }

    /// Returns false at the end of the collection.
    private mutating func advanceInCollection() throws(ImagerError) -> Bool {
        try advance()
        return if case .collectionEnd = event { false } else { true }
    }

    private mutating func advance() throws(ImagerError) {
        var next = yaml_event_t()
        guard yaml_parser_parse(parser, &next) == 1 else {
            guard [YAML_SCANNER_ERROR, YAML_PARSER_ERROR].contains(parser.pointee.error) else {
                throw ImagerError("it has a character that YAML doesn't allow")
            }
            throw Self.syntaxError(line: parser.pointee.problem_mark.line + 1)
        }
        defer { yaml_event_delete(&next) }
        var name: UnsafeMutablePointer<UInt8>?
        switch next.type {
        case YAML_SCALAR_EVENT:
            let scalar = next.data.scalar
            let text = String(decoding: UnsafeBufferPointer(start: scalar.value, count: scalar.length), as: UTF8.self)
            (event, name) = (.scalar(text, isPlain: scalar.style == YAML_PLAIN_SCALAR_STYLE), scalar.anchor)
        case YAML_ALIAS_EVENT: event = .alias(String(cString: next.data.alias.anchor))
        case YAML_SEQUENCE_START_EVENT: (event, name) = (.listStart, next.data.sequence_start.anchor)
        case YAML_MAPPING_START_EVENT: (event, name) = (.tableStart, next.data.mapping_start.anchor)
        case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT: event = .collectionEnd
        case YAML_STREAM_START_EVENT, YAML_DOCUMENT_START_EVENT, YAML_DOCUMENT_END_EVENT: event = .boundary
        default: event = .streamEnd
        }
        anchor = name.map { String(cString: $0) }
        line = next.start_mark.line + 1
    }

    private static func syntaxError(line: Int) -> ImagerError {
        ImagerError("line \(line) isn't valid YAML. Check the quotes, and indent with spaces")
    }
}
