internal import Wire

/// How the records of certificates are written. A newer version may add something at the end of each.
extension ByteWriter {
    /// A text of up to 65,535 bytes: names are shorter, addresses may be longer than `string` allows.
    private mutating func text(_ text: String) { block(Array(text.utf8)) }

    private mutating func block(_ bytes: [UInt8]) {
        let cut = bytes.prefix(Int(UInt16.max))
        integer(UInt16(cut.count))
        append(cut)
    }

    private mutating func texts(_ texts: [String]) {
        integer(UInt16(clamping: texts.count))
        for text in texts.prefix(Int(UInt16.max)) { self.text(text) }
    }

    private mutating func time(_ time: Int64) { integer(UInt64(bitPattern: time)) }

    private mutating func wish(_ wish: CertificateWish) {
        text(wish.issuer)
        texts(wish.names)
    }

    mutating func account(_ account: Issuance.Account) {
        text(account.issuer)
        block(account.key)
        text(account.address)
    }

    mutating func order(_ order: Issuance.Order) {
        wish(order.wish)
        text(order.address)
        block(order.key)
        texts(order.tokens)
        text(order.thumbprint)
        texts(order.names)
    }

    mutating func issued(_ issued: Issuance.Issued) {
        wish(issued.wish)
        time(issued.period.lowerBound)
        time(issued.period.upperBound)
        block(issued.chain)
        block(issued.key)
        texts(issued.names)
    }

    mutating func issuanceHistory(_ history: IssuanceHistory) {
        wish(history.wish)
        optional(history.failure) { writer, failure in
            writer.integer(failure.reason.rawValue)
            writer.text(failure.detail)
            writer.time(failure.time)
            writer.time(failure.retry)
            writer.integer(UInt16(clamping: failure.count))
        }
        integer(UInt8(clamping: history.successes.count))
        for success in history.successes.prefix(Int(UInt8.max)) { time(success) }
        integer(UInt16(clamping: history.failedNames.count))
        for failed in history.failedNames.prefix(Int(UInt16.max)) {
            text(failed.name)
            integer(failed.reason.rawValue)
            text(failed.detail)
        }
        integer(history.nextOrder.rawValue)
        optional(history.renewal) { writer, renewal in
            writer.integer(renewal.certificate)
            writer.optional(renewal.time) { $0.time($1) }
            writer.time(renewal.nextCheck)
        }
    }
}

extension ByteReader {
    private mutating func text() throws(DecodeError) -> String { String(decoding: try block(), as: UTF8.self) }

    private mutating func block() throws(DecodeError) -> [UInt8] {
        let count = try integer(UInt16.self)
        return Array(try bytes(Int(count)))
    }

    private mutating func texts() throws(DecodeError) -> [String] {
        var texts: [String] = []
        for _ in 0..<(try integer(UInt16.self)) { texts.append(try text()) }
        return texts
    }

    private mutating func time() throws(DecodeError) -> Int64 { Int64(bitPattern: try integer(UInt64.self)) }

    private mutating func wish() throws(DecodeError) -> CertificateWish {
        CertificateWish(issuer: try text(), names: try texts())
    }

    mutating func account() throws(DecodeError) -> Issuance.Account {
        Issuance.Account(issuer: try text(), key: try block(), address: try text())
    }

    mutating func order() throws(DecodeError) -> Issuance.Order {
        Issuance.Order(
            wish: try wish(), address: try text(), key: try block(), tokens: try texts(), thumbprint: try text(),
            names: count > 0 ? try texts() : nil)
    }

    mutating func issued() throws(DecodeError) -> Issuance.Issued {
        let wish = try wish()
        let (start, end) = (try time(), try time())
        guard start < end else { throw .badValue }
        return Issuance.Issued(
            wish: wish, period: start..<end, chain: try block(), key: try block(), names: count > 0 ? try texts() : nil)
    }

    mutating func issuanceHistory() throws(DecodeError) -> IssuanceHistory {
        var history = IssuanceHistory(wish: try wish())
        history.failure = try optional { (reader) throws(DecodeError) in
            // A reason of a newer version is one, too.
            let reason = IssuanceFailure(rawValue: try reader.integer()) ?? .other
            return IssuanceHistory.Failure(
                reason: reason, detail: try reader.text(), time: try reader.time(), retry: try reader.time(),
                count: Int(try reader.integer(UInt16.self)))
        }
        for _ in 0..<(try integer(UInt8.self)) { history.successes.append(try time()) }
        // Earlier versions write no more.
        guard count > 0 else { return history }
        for _ in 0..<(try integer(UInt16.self)) {
            history.failedNames.append(
                FailedName(try text(), IssuanceFailure(rawValue: try integer()) ?? .other, detail: try text()))
        }
        history.nextOrder = IssuanceHistory.NextOrder(rawValue: try integer()) ?? .whenDue
        history.renewal = try optional { (reader) throws(DecodeError) in
            IssuanceHistory.Renewal(
                certificate: try reader.integer(),
                time: try reader.optional { (reader) throws(DecodeError) in try reader.time() },
                nextCheck: try reader.time())
        }
        return history
    }
}
