internal import HTTPCore

/// The cookie that records which draft (an unpublished preview of a site) a browser has opened.
package enum DraftCookie {
    package static let name = "bramble-draft"

    /// The `Cookie` value without the draft cookie, whose secret key must not leave this node; nil if the cookie is
    /// absent.
    static func otherCookies(in value: Range<Int>, of bytes: Span<UInt8>) -> [UInt8]? {
        guard bytes.text(value).contains(name) else { return nil }
        let cookies = bytes.withUnsafeBufferPointer { Array($0[value]) }.split(separator: UInt8(ascii: ";"))
        let others = cookies.filter { !$0.drop(while: \.isBlank).starts(with: (name + "=").utf8) }
        return Array(others.joined(separator: ";".utf8))
    }
}
