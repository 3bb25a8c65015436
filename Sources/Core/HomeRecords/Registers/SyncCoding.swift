internal import ClusterState
internal import Publishing
package import Releases
package import Wire

/// The limits of a setting from another home. They are those of `bramble config`.
private enum SettingLimits {
    static let maxPartCount = 8
    static let maxKeySize = 4 << 10
    static let maxValueSize = 32 << 10
}

/// The encoding of keys, stamps and values, on the link and in receipts.
extension ByteWriter {
    mutating func writeSyncKey(_ key: SyncKey) {
        switch key {
        case .setting(let setting):
            writeInteger(UInt8(1))
            writeInteger(UInt8(clamping: setting.parts.count))
            for part in setting.parts { writeLongString(part) }
        case .token(let slot) where slot < UploadToken.slotCount: writeBytes([2, UInt8(slot)])
        case .token(let slot):
            writeInteger(UInt8(5))
            writeInteger(slot)
        case .scopedToken(let slot):
            writeInteger(UInt8(6))
            writeInteger(slot)
        case .mainSite, .hostedSite:
            writeInteger(UInt8(3))
            writeOptional(key.host) { $0.writeString($1.description) }
        case .supersededMain(let home), .supersededHosted(_, let home):
            writeInteger(UInt8(4))
            writeOptional(key.host) { $0.writeString($1.description) }
            writeInteger(home.value)
        }
    }

    mutating func writeSyncStamp(_ stamp: SyncStamp) {
        writeInteger(stamp.counter)
        writeInteger(stamp.home.value)
        writeInteger(UInt8(stamp.seen.count))
        for (home, counter) in stamp.seen.sorted(by: { $0.key < $1.key }) {
            writeInteger(home.value)
            writeInteger(counter)
        }
    }

    mutating func writeSyncValue(_ value: SyncValue?) {
        writeOptional(value) { writer, value in
            switch value {
            case .text(let text): writer.writeLongString(text)
            case .token(let token): token.write(to: &writer)
            case .release(let release):
                writer.writeBytes(release.edition.release.bytes)
                writer.writeInteger(release.time)
                writer.writeInteger(release.files)
                writer.writeInteger(release.bytes)
                writer.writeString(release.origin)
            }
        }
    }

    mutating func writeSyncReceipt(_ receipt: SyncReceipt) {
        writeSyncStamp(receipt.stamp)
        writeInteger(receipt.fingerprint)
        writeInteger(receipt.revision)
        writeSyncValue(receipt.value)
    }

    /// Writes the last fields of a receipt, which older versions ignore.
    mutating func writeOrder(of receipt: SyncReceipt) {
        writeInteger(receipt.localTime?.rawValue ?? 0)
        receipt.order?.write(to: &self)
    }

    private mutating func writeLongString(_ text: String) {
        writeInteger(UInt32(text.utf8.count))
        writeBytes(text.utf8)
    }
}

extension ByteReader {
    /// Reads a key; nil if it is of a later version's kind.
    mutating func readSyncKey() throws(DecodeError) -> SyncKey? {
        switch try readInteger(UInt8.self) {
        case 1:
            let count = try readInteger(UInt8.self)
            guard (1...SettingLimits.maxPartCount).contains(Int(count)) else { throw .badValue }
            var (parts, remaining) = ([String](), SettingLimits.maxKeySize)
            for _ in 0..<count {
                let part = try readLongString(maxSize: remaining)
                remaining -= part.utf8.count
                parts.append(part)
            }
            return .setting(SettingKey(parts))
        case 2:
            let slot = try readInteger(UInt8.self)
            return slot < UploadToken.slotCount ? .token(UInt64(slot)) : nil
        case 3: return .site(try readOptionalHost())
        case 4: return .superseded(try readOptionalHost(), in: HomeID(try readInteger()))
        case 5: return .token(try readInteger())
        case 6: return .scopedToken(try readInteger())
        default: return nil
        }
    }

    mutating func readSyncStamp() throws(DecodeError) -> SyncStamp {
        let (counter, home) = (try readCounter(), HomeID(try readInteger()))
        let count = try readInteger(UInt8.self)
        guard count <= SyncStamp.maxSeenCount else { throw .badValue }
        var seen: [HomeID: UInt64] = [:]
        for _ in 0..<count {
            let (writer, highest) = (HomeID(try readInteger()), try readCounter())
            seen[writer] = highest
        }
        // Otherwise a later write couldn't get a higher counter.
        guard counter <= seen.values.max() ?? 0 else { throw .badValue }
        return SyncStamp(counter: counter, home: home, seen: seen)
    }

    mutating func readSyncValue(of key: SyncKey) throws(DecodeError) -> SyncValue? {
        try readOptional { (reader) throws(DecodeError) -> SyncValue in
            switch key {
            case .setting: return .text(try reader.readLongString(maxSize: SettingLimits.maxValueSize))
            case .token, .scopedToken:
                // Another home must not create a token for this home's dashboard.
                let token = try UploadToken(from: &reader)
                guard token.group == key.tokenSlot?.group else { throw .badValue }
                return .token(token)
            case .mainSite, .hostedSite, .supersededMain, .supersededHosted:
                var release = PublishedRelease(
                    Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: try reader.readReleaseID()),
                    time: try reader.readCounter(), files: try reader.readInteger(), bytes: try reader.readCounter(),
                    origin: try reader.readString())
                release.site = key.host
                return .release(release)
            }
        }
    }

    mutating func readSyncReceipt(of key: SyncKey) throws(DecodeError) -> SyncReceipt {
        SyncReceipt(
            stamp: try readSyncStamp(), fingerprint: try readInteger(), revision: try readInteger(),
            value: try readSyncValue(of: key))
    }

    /// Reads the last fields of a receipt, which older versions don't write.
    mutating func readOrder(into receipt: inout SyncReceipt) {
        receipt.localTime = (try? readInteger(UInt64.self)).flatMap { $0 == 0 ? nil : HybridTime(rawValue: $0) }
        receipt.order = try? CausalStamp(from: &self)
    }

    package mutating func readReleaseID() throws(DecodeError) -> ReleaseID {
        guard let id = ReleaseID(bytes: Array(try readBytes(32))) else { throw .badValue }
        return id
    }

    private mutating func readOptionalHost() throws(DecodeError) -> HostName? {
        try readOptional { (reader) throws(DecodeError) -> HostName in
            guard let host = HostName(try reader.readString()) else { throw .badValue }
            return host
        }
    }

    private mutating func readLongString(maxSize: Int) throws(DecodeError) -> String {
        let count = try readInteger(UInt32.self)
        guard count <= maxSize, let text = String(validating: try readBytes(Int(count)), as: UTF8.self) else {
            throw .badValue
        }
        return text
    }
}
