internal import Certificates
internal import FeatureKit
internal import ClusterState
internal import ControlAPI
internal import Settings
internal import WebServer
internal import Wire

/// The requests about the owner's certificate and the cards' SSH keys. They carry contents, never paths, so nobody can
/// have the daemon read a file.
extension SettingsCommands {
    private static let certificatePaths = ["https.certificate", "https.key"]
    private static let maxSSHKeys = 100

    /// Whether a path names one of the two files of the owner's certificate.
    static func isCertificatePath(_ path: String) -> Bool { certificatePaths.contains(path) }

    static let certificatePathRefusal = SettingsRefusal(
        "Nothing was changed, because a path belongs to one node. To give all nodes your certificate, run `bramble "
            + "certificate set FULLCHAIN KEY`. To have a node follow files that are renewed, name them in its bramble.toml."
    )

    func planCertificate(_ pem: String, at now: Int64? = CertificateInput.now) throws -> Plan {
        let certificate: OwnCertificate
        do throws(OwnCertificate.Problem) { certificate = try OwnCertificate(ServerCertificate(pem: pem)) } catch {
            throw SettingsRefusal("Nothing was changed, because the files can't be used: \(error.reason).")
        }
        guard !certificate.isExpired(at: now) else {
            throw SettingsRefusal("Nothing was changed, because the certificate has expired. Renew it.")
        }
        guard let value = certificate.value else {
            throw SettingsRefusal(
                "Nothing was changed, because the chain and the key have more than \(SettingKey.maxValueSize >> 10) KB. "
                    + "Remove the certificates that the chain doesn't need.")
        }
        let names = certificate.summary?.names ?? []
        var notes = names.isEmpty ? [] : ["The certificate is for \(HumanFormat.list(names))."]
        if !editor.configuration.https.isEnabled {
            notes.append("HTTPS is off. Turn it on with `bramble config set https.enabled true`.")
        }
        return try planFiles([SettingEdit(.certificate, to: value)], notes: notes)
    }

    func planCertificateRemoval() throws -> Plan {
        let note = "If a bramble.toml still names certificate files, remove those lines, or their next renewal is used."
        return try planFiles(
            [SettingEdit(.certificate, to: nil)], notes: store.values[.certificate] == nil ? [] : [note])
    }

    var sshKeys: [SSHKeyStatus] { SharedFile.sshKeys(in: store.values).map(SSHKeyStatus.init) }

    func planSSHKeys(adding text: String) throws -> Plan {
        var edits: [SettingEdit] = []
        for line in text.split(whereSeparator: \.isNewline).map(\.trimmed) where !line.isEmpty && !line.hasPrefix("#") {
            guard let key = SSHPublicKey(line: line) else {
                throw SettingsRefusal("Nothing was changed, because a line isn't a complete public SSH key.")
            }
            guard !key.hasOptions else {
                throw SettingsRefusal(
                    "Nothing was changed, because a key has options. Such a line only works in a card's own "
                        + "authorized_keys, and only for that card.")
            }
            let edit = SharedFile.edit(adding: key)
            if !edits.contains(where: { $0.key == edit.key }) { edits.append(edit) }
        }
        guard SharedFile.sshKeys(in: store.values.applying(edits)).count <= Self.maxSSHKeys else {
            throw SettingsRefusal("Nothing was changed, because the limit is \(Self.maxSSHKeys) SSH keys. Remove some.")
        }
        return try planFiles(edits)
    }

    /// - Parameter name: The key's fingerprint or comment.
    func planSSHKeyRemoval(_ name: String, force: Bool) throws -> Plan {
        let keys = sshKeys
        let exact = keys.filter { [name, "SHA256:" + name].contains($0.fingerprint) }
        let matches = exact.isEmpty ? keys.filter { $0.comment == name && !name.isEmpty } : exact
        guard let match = matches.first, matches.count == 1 else {
            let reason =
                matches.isEmpty ? "no SSH key has this fingerprint or comment" : "several keys have this comment"
            throw SettingsRefusal(
                "Nothing was changed, because \(reason). `bramble ssh-key list` has the fingerprints.")
        }
        guard keys.count > 1 || force else {
            throw SettingsRefusal(
                "Nothing was changed, because without this last key, nobody could log in to the cards. Add another "
                    + "key first, or use --force.")
        }
        return try planFiles([SettingEdit(.sshKey(fingerprint: match.fingerprint), to: nil)])
    }

    private func planFiles(_ edits: [SettingEdit], notes: [String] = []) throws(SettingsEditError) -> Plan {
        let (values, conflicts) = (store.values, store.shared.openConflicts)
        return try plan(edits.filter { values[$0.key] != $0.value || conflicts.contains($0.key) }, notes: notes)
    }
}
