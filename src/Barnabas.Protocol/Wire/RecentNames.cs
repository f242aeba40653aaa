using System.Text;

namespace Barnabas.Protocol.Wire;

/// <summary>
/// The last short strings in a connection's requests. A client repeats the names of its topics, its group and its member, so most requests
/// need no new string. Thread-safe without a lock, because a string is only returned after a comparison with the bytes.
/// </summary>
internal sealed class RecentNames
{
    /// <summary>With the number of names, this bounds what an idle connection keeps to about 1 KiB.</summary>
    private const int MaxLength = 128;

    private readonly string?[] _names = new string?[4];
    private uint _added;

    public string Decode(ReadOnlySpan<byte> utf8)
    {
        if (utf8.IsEmpty || utf8.Length > MaxLength)
        {
            return Encoding.UTF8.GetString(utf8);
        }

        foreach (string? name in _names)
        {
            if (name?.Length == utf8.Length && Ascii.Equals(utf8, name))
            {
                return name;
            }
        }

        string added = Encoding.UTF8.GetString(utf8);
        _names[_added++ % _names.Length] = added;
        return added;
    }
}
