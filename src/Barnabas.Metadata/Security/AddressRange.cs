using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Barnabas.Metadata.Security;

/// <summary>
/// A CIDR range as the host of an ACL, such as <c>10.0.0.0/8</c> (KIP-1276). .NET's parsers do not fit, because every node must read a DENY as Apache Kafka
/// does: there, a leading zero does not mean octal, and all four parts of an IPv4 address are required. Immutable; does not allocate.
/// </summary>
internal readonly record struct AddressRange(UInt128 Address, int PrefixLength, bool IsIPv6)
{
    private const int IPv4Bits = 32, IPv6Bits = 128, GroupBits = 16;

    /// <summary>Whether a host is meant as a range, valid or not.</summary>
    public static bool IsMeant(string host) => host.Contains('/');

    /// <summary>The address as Java prints it, and so as ACLs name it: IPv6 with all eight groups.</summary>
    public static string HostOf(IPAddress address) => address.AddressFamily == AddressFamily.InterNetworkV6
        ? string.Join(':', address.GetAddressBytes().Chunk(2).Select(static group => $"{BinaryPrimitives.ReadUInt16BigEndian(group):x}"))
        : address.ToString();

    /// <summary>Returns null if the text is not a valid range. Bits of the address beyond the prefix are allowed, and ignored.</summary>
    public static AddressRange? Parse(ReadOnlySpan<char> text)
    {
        int slash = text.IndexOf('/');
        if (slash < 0)
        {
            return null;
        }

        bool isIPv6 = text.Contains(':');
        int? length = isIPv6 ? SignedNumber(text[(slash + 1)..], IPv6Bits) : Number(text[(slash + 1)..], maxDigits: 2, IPv4Bits);
        return length is { } bits && AddressOf(text[..slash], isIPv6) is { } address ? new(address, bits, isIPv6) : null;
    }

    /// <summary>Whether the range has an address, given as text. An IPv6 range has no IPv4 address, and the other way round.</summary>
    public bool Contains(ReadOnlySpan<char> host) => host.Contains(':') == IsIPv6
        && AddressOf(host, IsIPv6) is { } address
        && (PrefixLength == 0 || (address ^ Address) >> ((IsIPv6 ? IPv6Bits : IPv4Bits) - PrefixLength) == 0);

    private static UInt128? AddressOf(ReadOnlySpan<char> text, bool isIPv6) => isIPv6 ? IPv6(text) : IPv4(text, maxDigits: 3);

    private static uint? IPv4(ReadOnlySpan<char> text, int maxDigits)
    {
        if (text.Count('.') != 3)
        {
            return null;
        }

        uint address = 0;
        foreach (Range part in text.Split('.'))
        {
            if (Number(text[part], maxDigits, byte.MaxValue) is not { } number)
            {
                return null;
            }

            address = (address << 8) | (uint)number;
        }

        return address;
    }

    /// <summary>Brackets and a zone are dropped. An IPv4-mapped address is refused, because clients with one are seen by their IPv4 address.</summary>
    private static UInt128? IPv6(ReadOnlySpan<char> text)
    {
        text = text is ['[', .. var inner, ']'] ? inner : text;
        text = text.IndexOf('%') is >= 0 and int zone && zone < text.Length - 1 ? text[..zone] : text;
        int gap = text.IndexOf("::");
        ReadOnlySpan<char> before = gap < 0 ? [] : text[..gap], after = gap < 0 ? text : text[(gap + 2)..];
        if (before.Contains('.') || Groups(before) is not { } head || Groups(after) is not { } tail
            || (gap < 0 ? tail.Bits != IPv6Bits : head.Bits + tail.Bits >= IPv6Bits))
        {
            return null;
        }

        UInt128 address = (head.Bits == 0 ? UInt128.Zero : head.Value << (IPv6Bits - head.Bits)) | tail.Value;
        return address >> IPv4Bits == ushort.MaxValue ? null : address;
    }

    /// <summary>Reads hexadecimal groups between colons. The last may be an IPv4 address.</summary>
    private static (UInt128 Value, int Bits)? Groups(ReadOnlySpan<char> text)
    {
        (UInt128 Value, int Bits) read = default;
        if (text.IsEmpty)
        {
            return read;
        }

        foreach (Range part in text.Split(':'))
        {
            if (!text[part].Contains('\0') && ushort.TryParse(text[part], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ushort group))
            {
                read = ((read.Value << GroupBits) | group, read.Bits + GroupBits);
            }
            else if (part.End.GetOffset(text.Length) == text.Length && IPv4(text[part], maxDigits: int.MaxValue) is { } embedded)
            {
                read = ((read.Value << IPv4Bits) | embedded, read.Bits + IPv4Bits);
            }
            else
            {
                return null;
            }
        }

        return read;
    }

    private static int? Number(ReadOnlySpan<char> text, int maxDigits, int max) =>
        text.Length > maxDigits || text.ContainsAnyExceptInRange('0', '9') ? null : Digits(text, max);

    /// <summary>As Java's Integer.parseInt, which takes a sign and the digits of every script.</summary>
    private static int? SignedNumber(ReadOnlySpan<char> text, int max) => text switch
    {
        ['+', .. var digits] => Digits(digits, max),
        ['-', .. var digits] => Digits(digits, 0),
        _ => Digits(text, max),
    };

    private static int? Digits(ReadOnlySpan<char> text, int max)
    {
        int number = 0;
        foreach (char digit in text)
        {
            if (!char.IsDigit(digit) || (number = (number * 10) + (int)char.GetNumericValue(digit)) > max)
            {
                return null;
            }
        }

        return text.IsEmpty ? null : number;
    }
}
