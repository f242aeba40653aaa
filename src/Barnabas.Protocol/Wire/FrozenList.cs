namespace Barnabas.Protocol.Wire;

/// <summary>
/// A list that many messages share, and that nobody changes once it is filled. It keeps its encoding in each version that has been
/// asked for, so a <see cref="MessageWriter"/> only copies bytes. The elements must have no records and no long strings. Thread-safe.
/// </summary>
internal sealed class FrozenList<T>(int capacity) : List<T>(capacity)
    where T : IMessage
{
    private volatile Encoded? _latest;

    /// <summary>Returns the elements without the list's length.</summary>
    public byte[] BytesIn(short version)
    {
        for (Encoded? known = _latest; known is not null; known = known.Earlier)
        {
            if (known.Version == version)
            {
                return known.Bytes;
            }
        }

        using var writer = new MessageWriter();
        foreach (T element in this)
        {
            element.Encode(writer, version);
        }

        // If threads race here, a version is encoded once more.
        var encoded = new Encoded(version, writer.WrittenSpan.ToArray(), _latest);
        _latest = encoded;
        return encoded.Bytes;
    }

    private sealed record Encoded(short Version, byte[] Bytes, Encoded? Earlier);
}
