using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Barnabas.Network.Tls;

/// <summary>
/// Writes a name as Java does (RFC 2253), because ACLs compare principals character by character. .NET's own text differs in spaces, keywords and escapes.
/// Stateless.
/// </summary>
internal static class DistinguishedName
{
    /// <summary>Returns null if the name is not well-formed. Not every system's TLS library has checked that.</summary>
    public static string? Format(X500DistinguishedName name)
    {
        try
        {
            return string.Join(',', Parts(name));
        }
        catch (AsnContentException)
        {
            return null;
        }
    }

    /// <summary>The name, made safe for a message. It is untrusted input, so it must not be able to forge log lines or flood the log.</summary>
    public static string Quote(X500DistinguishedName name) =>
        Format(name) is { } text ? $"'{string.Concat(text.Take(300).Select(static letter => char.IsControl(letter) ? '?' : letter))}'" : "(a malformed name)";

    private static Stack<string> Parts(X500DistinguishedName name)
    {
        Stack<string> parts = [];
        for (AsnReader all = new AsnReader(name.RawData, AsnEncodingRules.BER).ReadSequence(); all.HasData;)
        {
            List<string> attributes = [];
            for (AsnReader part = all.ReadSetOf(); part.HasData;)
            {
                attributes.Add(Attribute(part.ReadSequence()));
            }

            parts.Push(string.Join('+', attributes));
        }

        return parts;
    }

    private static string Attribute(AsnReader attribute)
    {
        string oid = attribute.ReadObjectIdentifier();
        string? keyword = KeywordOf(oid);
        return keyword is not null && EncodingOf(attribute.PeekTag()) is { } encoding
            ? $"{keyword}={Escape(encoding.GetString(attribute.PeekContentBytes().Span))}"
            : $"{keyword ?? oid}=#{Convert.ToHexStringLower(attribute.PeekEncodedValue().Span)}";
    }

    private static string? KeywordOf(string oid) => oid switch
    {
        "2.5.4.3" => "CN",
        "2.5.4.6" => "C",
        "2.5.4.7" => "L",
        "2.5.4.8" => "ST",
        "2.5.4.9" => "STREET",
        "2.5.4.10" => "O",
        "2.5.4.11" => "OU",
        "0.9.2342.19200300.100.1.1" => "UID",
        "0.9.2342.19200300.100.1.25" => "DC",
        _ => null,
    };

    private static Encoding? EncodingOf(Asn1Tag tag) => tag is not { TagClass: TagClass.Universal, IsConstructed: false } ? null : (UniversalTagNumber)tag.TagValue switch
    {
        UniversalTagNumber.UTF8String => Encoding.UTF8,
        UniversalTagNumber.PrintableString or UniversalTagNumber.IA5String or UniversalTagNumber.GeneralString or UniversalTagNumber.T61String =>
            Encoding.Latin1,
        UniversalTagNumber.BMPString => Encoding.BigEndianUnicode,
        _ => null,
    };

    private static string Escape(string value)
    {
        int start = value.Length - value.TrimStart(' ', '\r').Length;
        int end = value.TrimEnd(' ', '\r').Length;
        return string.Concat(value.Select((letter, i) => letter == '\0' ? @"\00" : i < start || i >= end || ",=+<>#;\"\\".Contains(letter) ? $@"\{letter}" : $"{letter}"));
    }
}
