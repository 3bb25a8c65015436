internal import Crypto
public import Wire

extension ClusterKey {
    /// The value of `X-Bramble-Check`, by which nodes recognize each other's requests. It is valid for one path, so a
    /// foreign server that gets the health request can't hide other requests with it.
    public func checkToken(for path: String) -> String {
        HKDF<SHA256>.deriveKey(
            inputKeyMaterial: SymmetricKey(data: bytes), salt: Array("bramble visitor check v1".utf8),
            info: Array(path.utf8), outputByteCount: 8
        ).withUnsafeBytes { String($0.reduce(UInt64(0)) { $0 << 8 | UInt64($1) }, radix: 16) }
    }
}
