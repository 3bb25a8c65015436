/// The name of a file in a zip. Windows writes it the way DOS did, in code page 850 for most of Europe, and only newer programs say
/// that theirs is UTF-8.
enum ZipName {
    /// What the bytes from 0x80 stand for.
    private static let codePage850 = Array(
        """
        ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐\
        └┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u{AD}±‗¾¶§÷¸°¨·¹³²■\u{A0}
        """.unicodeScalars)

    /// The same name in UTF-8.
    static func toUTF8(_ name: [UInt8]) -> [UInt8] {
        guard name.contains(where: { $0 >= 0x80 }), String(validating: name, as: UTF8.self) == nil else { return name }
        var text = ""
        for byte in name {
            text.unicodeScalars.append(byte < 0x80 ? Unicode.Scalar(byte) : codePage850[Int(byte) - 0x80])
        }
        return Array(text.utf8)
    }
}
