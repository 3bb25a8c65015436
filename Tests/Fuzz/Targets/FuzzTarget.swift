/// An invariant that an input violated.
struct Violation: Error, CustomStringConvertible {
    let description: String
}

/// A decoder or state machine, and the invariants that must hold for any input.
///
/// The same check runs under libFuzzer (`make fuzz`), and in the unit tests on the saved corpus.
struct FuzzTarget: Sendable, CustomStringConvertible {
    let name: String
    /// The maximum input length in bytes, for libFuzzer's `-max_len`.
    let maxLength: Int
    /// Valid inputs from which fuzzing starts.
    let seeds: @Sendable () -> [[UInt8]]
    /// Runs one input, and throws if it violates an invariant.
    let check: @Sendable ([UInt8]) throws(Violation) -> Void

    init(
        _ name: String, maxLength: Int, seeds: @escaping @Sendable () -> [[UInt8]],
        check: @escaping @Sendable ([UInt8]) throws(Violation) -> Void
    ) {
        self.name = name
        self.maxLength = maxLength
        self.seeds = seeds
        self.check = check
    }

    var description: String { name }

    static let all = [
        datagram, conversation, gossip, membership, advertisement, sealedAdvertisement, arp, neighbour, dhcpMessage,
        dhcpFrame, dhcpClient, messages, node, manifest, configuration, request, texts, control, rawPacket, pairing,
        stun, natpmp, ssdp, upnp, probeRequest,
        body, frames, headerBlocks, responseBlocks, certificateFile, listLine, certificateRequest, streamFrame,
        siteMessage, keptSite, siteReplication, exchange, sitePaths, redirects, headers, netlify,
        dnsMessage, xmlDocument, providerResponse, bucketResponse, encodedObject,
        appRequest, appAnswer, requestFraming, answerFraming, upstreamReports, appNotes, settingEdit,
        imageInputs, connectorReports, tunnelInputs, pastedInput, uploadParts,
        restoreInputs,
        gitAddress, fetchResponse, sourceDefaults,
        webhook, jobsMessage, bucketKeys,
        alertInputs,
        updateRecords, systemVersions,
        imagerFiles,
        connectionPage, tcpSegment,
        nightlyName, storageResponse,
        updateFeed,
        telemetryMessage, eventFile,
        ownerRecord, failoverReport, sourceState,
        sessionToken, accessRecords,
        invitationCode, homeMessage, linkFrames,
        settingsMessage, sharedSettings, storedSettings, closedPages, stateCopy,
        dashboardTarget,
        syncState, syncRecords, objectMessage,
        backupTar, backupEntries, ageHeader, recoveryKey,
        journalEntry, logReply,
    ]
}

/// Throws a violation unless `condition` is true.
func require(_ condition: Bool, _ message: @autoclosure () -> String) throws(Violation) {
    guard condition else { throw Violation(description: message()) }
}

/// Unwraps `value`, and throws a violation if it is nil.
func require<Value>(_ value: Value?, _ message: @autoclosure () -> String) throws(Violation) -> Value {
    guard let value else { throw Violation(description: message()) }
    return value
}

/// Reads a fuzz input as a sequence of opcodes and their arguments, like libFuzzer's `FuzzedDataProvider`.
///
/// Past the end, numbers are zero and byte strings are empty.
struct InputReader {
    private var rest: ArraySlice<UInt8>

    init(_ bytes: [UInt8]) { rest = bytes[...] }

    var isEmpty: Bool { rest.isEmpty }

    mutating func readByte() -> UInt8 { rest.popFirst() ?? 0 }

    mutating func readNumber(below limit: Int) -> Int { Int(readByte()) % limit }

    /// Reads a 16-bit big-endian length and that many bytes, or all that are left.
    mutating func readLengthPrefixed() -> [UInt8] {
        let count = Int(readByte()) << 8 | Int(readByte())
        return readBytes(count)
    }

    mutating func readBytes(_ count: Int) -> [UInt8] {
        defer { rest = rest.dropFirst(count) }
        return Array(rest.prefix(count))
    }

    mutating func readRemainder() -> [UInt8] { readBytes(rest.count) }

    /// Encodes `bytes` for `readLengthPrefixed()`.
    static func lengthPrefixed(_ bytes: [UInt8]) -> [UInt8] {
        [UInt8(truncatingIfNeeded: bytes.count >> 8), UInt8(truncatingIfNeeded: bytes.count)] + bytes
    }
}
