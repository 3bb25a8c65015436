/// An XML element with its text and child elements. Attributes and namespace prefixes are dropped.
public struct XMLTree: Hashable, Sendable {
    /// The local name.
    public var name: String
    /// The character data directly inside the element, with its white space.
    public var text: String
    /// The child elements, in order.
    public var children: [XMLTree]

    /// Creates an element that holds text.
    public init(_ name: String, _ text: String = "") {
        self.name = name
        self.text = text
        children = []
    }

    /// Creates an element that holds elements.
    public init(_ name: String, children: [XMLTree]) {
        self.init(name)
        self.children = children
    }

    /// The first child of this name.
    public subscript(name: String) -> XMLTree? { children.first { $0.name == name } }

    /// All elements of this name below this one, in document order.
    public func descendants(named name: String) -> [XMLTree] {
        children.flatMap { ($0.name == name ? [$0] : []) + $0.descendants(named: name) }
    }

    /// The element as XML, optionally with a default namespace.
    public func serialized(namespace: String? = nil) -> String {
        let attribute = namespace.map { " xmlns=\"\(Self.escape($0))\"" } ?? ""
        return "<\(name)\(attribute)>\(Self.escape(text))\(children.map { $0.serialized() }.joined())</\(name)>"
    }

    /// `text` with the characters escaped that are markup in content or in a double-quoted attribute.
    public static func escape(_ text: String) -> String {
        text.unicodeScalars.map { scalar in
            switch scalar {
            case "&": "&amp;"
            case "<": "&lt;"
            case ">": "&gt;"
            case "\"": "&quot;"
            default: String(scalar)
            }
        }.joined()
    }
}
