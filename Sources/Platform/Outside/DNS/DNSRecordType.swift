/// The types of DNS record that Bramble writes.
public enum DNSRecordType: String, Hashable, Sendable, CaseIterable {
    case a = "A"
    case aaaa = "AAAA"
    case txt = "TXT"
}
