internal import OperatorTools
internal import ControlAPI
internal import Settings
internal import Wire

/// Turns the files of Raspberry Pi Imager into the files of a Bramble card. It only reads the boot partition.
///
/// What the card already has takes precedence, and only SSH keys are merged.
struct ImagerImport {
    /// The files to write to the boot partition, by name.
    private(set) var bootFiles: [String: [UInt8]] = [:]
    /// The Wi-Fi network, which is kept off the boot partition.
    private(set) var wifi: WiFiNetwork?
    /// The hash of the dashboard's admin password.
    private(set) var passwordHash: String?
    /// Imager's files that have been read, and can be removed.
    private(set) var consumedFiles: [String] = []
    /// A message for each of Imager's files that can't be used, and stays so that the owner can correct it.
    private(set) var problems: [String] = []
    private var used: [String] = []
    private var ignored: [String] = []
    private var explanations: [String] = []
    private let boot: String

    /// What was used and what wasn't, as sentences without secrets. Each line fits into an event.
    var report: [String] {
        Self.lines("Used from Raspberry Pi Imager", used) + Self.lines("Ignored from Raspberry Pi Imager", ignored)
            + explanations + problems
    }

    /// Reads the boot partition that is mounted at `boot`. `isInUse` says that the card has run Bramble before.
    init(boot: String, isInUse: Bool) {
        self.boot = boot
        consume("user-data") { (result, text) throws(ImagerError) in
            result.add(try UserData(parsing: text), isInUse: isInUse)
        }
        consume("network-config") { (result, text) throws(ImagerError) in
            let commandLine = (try? result.read("cmdline.txt"))?.text ?? ""
            try result.add(try NetworkConfig(parsing: text, commandLine: commandLine))
        }
    }

    private mutating func consume(_ name: String, _ body: (inout Self, String) throws(ImagerError) -> Void) {
        do throws(ImagerError) {
            guard let file = try read(name) else { return }
            try body(&self, file.text)
            consumedFiles.append(name)
        } catch {
            problems.append("Imager's file \(name) on this card wasn't used: \(error). Correct or delete it.")
        }
    }

    private mutating func add(_ data: UserData, isInUse: Bool) {
        ignored += data.ignored.names
        if let name = data.hostName {
            use("the host name", "the cluster's name \(name).local") { (result) throws(ImagerError) in
                try result.setClusterName(name, isInUse: isInUse)
            }
        }
        if let password = data.password {
            use("the password", "the dashboard's password (unless the cluster has one)") {
                (result) throws(ImagerError) in result.passwordHash = try Self.hash(password)
            }
        }
        let keys = data.sshKeys.map(\.trimmed).filter { SSHPublicKey(line: $0) != nil }
        if keys.count < data.sshKeys.count { ignored.append("SSH keys that aren't complete public keys") }
        if !keys.isEmpty {
            use("the SSH keys", keys.count == 1 ? "1 SSH key" : "\(keys.count) SSH keys") {
                (result) throws(ImagerError) in try result.addSSHKeys(keys)
            }
        }
        if let zone = data.timeZone {
            use("the time zone", "the time zone \(zone)") { (result) throws(ImagerError) in
                try result.requireAbsent(.timeZone)
                guard let rule = try? TimeZoneRule(name: zone) else {
                    throw ImagerError("\(TOMLNode.quoted(zone)) is unknown. The card uses UTC")
                }
                result.bootFiles["time-zone.env"] = Array(rule.text.utf8)
            }
        }
    }

    private mutating func add(_ config: NetworkConfig) throws(ImagerError) {
        if let wifi = config.wifi {
            let country = config.country.map { $0.uppercased() }.flatMap { Countries.codes.contains($0) ? $0 : nil }
            guard let network = try? WiFiNetwork(ssid: wifi.ssid, passphrase: wifi.password, country: country) else {
                throw ImagerError("the Wi-Fi password must have 8 to 63 characters, or 64 hexadecimal digits")
            }
            let kind = wifi.password == nil ? "open Wi-Fi" : "Wi-Fi"
            use("the Wi-Fi network", "\(kind) (\(country ?? "no valid country, so some channels are off"))") {
                (result) throws(ImagerError) in
                try result.requireAbsent(.wifi)
                result.wifi = network
            }
        }
        ignored += config.ignored.names
    }

    /// Runs one step, and reports either `outcome` or why `setting` wasn't used.
    private mutating func use(_ setting: String, _ outcome: String, _ step: (inout Self) throws(ImagerError) -> Void) {
        do {
            try step(&self)
            used.append(outcome)
        } catch {
            explanations.append("Ignored from Raspberry Pi Imager: \(setting), because \(error).")
        }
    }

    /// A first `bramble.toml` fills in what a cluster has never set, and a later edit changes it. Both would rename an
    /// existing cluster, so only a new card without a cluster key gets the name. If such a card is admitted, it takes
    /// the cluster's settings.
    private mutating func setClusterName(_ name: String, isInUse: Bool) throws(ImagerError) {
        guard name != "off" else { throw ImagerError("a cluster can't be called \"off\"") }
        var obstacle = isInUse ? "this card has been in use" : nil
        try editSettings { (editor) throws(FileEditError) in
            for key in ["key", "keys"] where try editor.has("cluster", key) {
                obstacle = "this card has a cluster key"
            }
            if try editor.has("floating", "mdns") { obstacle = "bramble.toml has a name" }
            if obstacle == nil { try editor.set("floating", "mdns", to: "\"\(name)\"") }
        }
        if let obstacle { throw ImagerError("\(obstacle). The setting floating.mdns renames the cluster") }
    }

    private static func hash(_ password: UserData.Password) throws(ImagerError) -> String {
        switch password {
        case .hash(let hash):
            guard CryptHash.isSupported(hash) || AccessRequest.isValidHash(hash) else {
                throw ImagerError("its hash is incomplete, too slow to check, or of an unknown kind")
            }
            return hash
        case .plainText(let text):
            guard PasswordRule.problem(with: text) == nil, let entry = try? PasswordEntry(text, for: "dashboard") else {
                throw ImagerError("it must have \(PasswordRule.minLength) to \(PasswordRule.maxByteCount) characters")
            }
            return entry.hash
        }
    }

    /// Appends the keys that `authorized_keys` lacks. A key that is there with options keeps them.
    private mutating func addSSHKeys(_ lines: [String]) throws(ImagerError) {
        var text = try readOwn("authorized_keys")?.text ?? ""
        var known = Set(text.split(whereSeparator: \.isNewline).map { SSHPublicKey(line: String($0))?.fingerprint })
        if text.last?.isNewline == false { text += "\n" }
        for line in lines where known.insert(SSHPublicKey(line: line)?.fingerprint).inserted { text += line + "\n" }
        bootFiles["authorized_keys"] = Array(text.utf8)
    }

    private mutating func editSettings(
        _ edit: (inout SettingEditor) throws(FileEditError) -> Void
    ) throws(ImagerError) {
        let name = CardCustomization.settingsFileName
        let stored = try readOwn(name)
        var file = bootFiles[name].flatMap(EncodedText.init) ?? stored ?? EncodedText("")
        var editor = SettingEditor(file.text, file: name)
        do { try edit(&editor) } catch { throw ImagerError("\(name) has a mistake") }
        guard editor.text != file.text else { return }
        file.text = editor.text
        bootFiles[name] = file.bytes
    }

    private func requireAbsent(_ part: CardPart) throws(ImagerError) {
        if let name = part.file, try readOwn(name) != nil { throw ImagerError("the card already has \(name)") }
    }

    /// Reads a text file of the boot partition; nil if there is none.
    private func read(_ name: String) throws(ImagerError) -> EncodedText? {
        let bytes: [UInt8]?
        do { bytes = try CardAccess.contents(of: "\(boot)/\(name)") } catch {
            throw ImagerError("it can't be read, or is too large")
        }
        guard let bytes else { return nil }
        guard let file = EncodedText(bytes) else { throw ImagerError("it isn't UTF-8 text") }
        return file
    }

    /// Reads one of Bramble's own files, and names it in the error.
    private func readOwn(_ name: String) throws(ImagerError) -> EncodedText? {
        do { return try read(name) } catch { throw ImagerError("\(name) can't be read") }
    }

    /// Lists `items` after `heading`, in as many lines as they need.
    private static func lines(_ heading: String, _ items: [String]) -> [String] {
        var groups: [String] = []
        for item in items {
            if let last = groups.last, last.utf8.count + item.utf8.count < 210 {
                groups[groups.count - 1] = "\(last), \(item)"
            } else {
                groups.append(item)
            }
        }
        return groups.map { "\(heading): \($0)." }
    }
}
