namespace Barnabas.Client.Tables.Content;

/// <summary>Compares keys that are bytes by their content, which their own equality does not. Stateless.</summary>
internal sealed class KeyComparer : IEqualityComparer<byte[]>, IEqualityComparer<ReadOnlyMemory<byte>>
{
    private static readonly KeyComparer Bytes = new();

    public static IEqualityComparer<TKey> Of<TKey>() => Bytes as IEqualityComparer<TKey> ?? EqualityComparer<TKey>.Default;

    /// <summary>Returns a key that stays the same even if its caller reuses a buffer.</summary>
    public static TKey Keep<TKey>(TKey key) =>
        typeof(TKey) == typeof(byte[]) ? (TKey)((byte[])(object)key!).Clone()
        : typeof(TKey) == typeof(ReadOnlyMemory<byte>) ? (TKey)(object)new ReadOnlyMemory<byte>(((ReadOnlyMemory<byte>)(object)key!).ToArray())
        : key;

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public bool Equals(ReadOnlyMemory<byte> x, ReadOnlyMemory<byte> y) => x.Span.SequenceEqual(y.Span);

    public int GetHashCode(byte[] obj) => GetHashCode(new ReadOnlyMemory<byte>(obj));

    public int GetHashCode(ReadOnlyMemory<byte> obj)
    {
        var hash = new HashCode();
        hash.AddBytes(obj.Span);
        return hash.ToHashCode();
    }
}
