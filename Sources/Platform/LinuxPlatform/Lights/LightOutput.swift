/// A device that shows the status lights.
///
/// The caller decides what is lit at each moment, including blink patterns. An output only sets levels and skips
/// unchanged ones. Each output documents what stays lit if the process hangs or is killed.
public protocol LightOutput {
    /// Turns each light on or off: green (this node), yellow (the cluster), red (a problem), and the Pi's ACT LED.
    ///
    /// Lights that the output does not have are ignored.
    func set(green: Bool, yellow: Bool, red: Bool, act: Bool) throws(SystemError)
}
