using System.Text;

namespace Barnabas.Protocol.Records;

/// <summary>A record header: a UTF-8 key, which is never null, and a value, which may be null. Both are slices, not copies. Immutable.</summary>
internal readonly record struct RecordHeader(ReadOnlyMemory<byte> KeyUtf8, ReadOnlyMemory<byte>? Value)
{
    public RecordHeader(string key, byte[]? value)
        : this(Encoding.UTF8.GetBytes(key), value is null ? default(ReadOnlyMemory<byte>?) : value)
    {
    }

    public string Key => Encoding.UTF8.GetString(KeyUtf8.Span);
}
