using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Barnabas.Memory;
using Barnabas.Protocol.Records;

namespace Barnabas.Protocol.Wire;

/// <summary>
/// Reads Kafka's primitive types from memory, from front to back. Every length is checked against the remaining bytes before anything is allocated
/// for it. Byte and record values are slices of the memory, which belongs to the caller. Lives on the caller's stack. It accepts whatever Apache Kafka
/// accepts, because clients rely on that: any negative length is null, and malformed UTF-8 becomes U+FFFD.
/// </summary>
public ref struct MessageReader
{
    /// <summary>
    /// The largest initial capacity of a list of structures, so that a frame that only claims to hold many does not cost more memory than its own
    /// size.
    /// </summary>
    private const int MaxInitialCapacity = 1024;

    /// <summary>A string is decoded to UTF-16, and an error message may repeat it.</summary>
    private const int CostOfStringByte = 4;

    private const int MaxUnreserved = 64 * 1024;

    private readonly ReadOnlyMemory<byte> _memory;
    private readonly ReadOnlySpan<byte> _span;
    private int _position;
    private long _elements;
    private long _unreserved;

    public MessageReader(ReadOnlyMemory<byte> memory)
    {
        _memory = memory;
        _span = memory.Span;
        MaxElements = long.MaxValue;
    }

    /// <summary>The number of bytes read so far.</summary>
    public readonly int Position => _position;

    public readonly int Remaining => _span.Length - _position;

    /// <summary>Set for requests. Stored records and responses are read whole, because earlier releases wrote strings above the <see cref="StringLimit"/>.</summary>
    internal bool RefusesLongStrings { get; init; }

    /// <summary>An <see cref="ElementLimit"/> for requests. Stored records and responses have none.</summary>
    internal long MaxElements { get; init; }

    /// <summary>Set for requests. Call <see cref="ReserveRest"/> at the end.</summary>
    internal IMemoryMeter? Meter { get; init; }

    /// <summary>The bytes to reserve for each element.</summary>
    internal int CostOfElement { get; init; }

    /// <summary>Set for the requests that a connection repeats.</summary>
    internal RecentNames? Names { get; init; }

    public bool ReadBoolean() => Take(1)[0] != 0;

    public sbyte ReadInt8() => (sbyte)Take(1)[0];

    public short ReadInt16() => BinaryPrimitives.ReadInt16BigEndian(Take(2));

    public ushort ReadUInt16() => BinaryPrimitives.ReadUInt16BigEndian(Take(2));

    public int ReadInt32() => BinaryPrimitives.ReadInt32BigEndian(Take(4));

    public uint ReadUInt32() => BinaryPrimitives.ReadUInt32BigEndian(Take(4));

    public long ReadInt64() => BinaryPrimitives.ReadInt64BigEndian(Take(8));

    public double ReadFloat64() => BinaryPrimitives.ReadDoubleBigEndian(Take(8));

    public Guid ReadUuid() => new(Take(16), bigEndian: true);

    public uint ReadUnsignedVarint()
    {
        if (_position < _span.Length && _span[_position] < 0x80)
        {
            return _span[_position++];
        }

        return (uint)ReadLongVarint(5);
    }

    /// <summary>A zigzag-encoded int32.</summary>
    public int ReadVarint()
    {
        uint raw = ReadUnsignedVarint();
        return (int)(raw >> 1) ^ -(int)(raw & 1);
    }

    /// <summary>A zigzag-encoded int64.</summary>
    public long ReadVarlong()
    {
        ulong raw = ReadLongVarint(10);
        return (long)(raw >> 1) ^ -(long)(raw & 1);
    }

    public string ReadString(bool flexible, string field)
    {
        int length = ReadStringLength(flexible, field);
        return length >= 0 ? TakeString(length, field) : ThrowNull<string>(field);
    }

    public string? ReadNullableString(bool flexible, string field)
    {
        int length = ReadStringLength(flexible, field);
        return length >= 0 ? TakeString(length, field) : null;
    }

    public ReadOnlyMemory<byte> ReadBytes(bool flexible, string field)
    {
        int length = ReadLength(flexible, 1, field);
        return length >= 0 ? TakeMemory(length) : ThrowNull<ReadOnlyMemory<byte>>(field);
    }

    public ReadOnlyMemory<byte>? ReadNullableBytes(bool flexible, string field)
    {
        int length = ReadLength(flexible, 1, field);
        return length >= 0 ? TakeMemory(length) : default(ReadOnlyMemory<byte>?);
    }

    public RecordData ReadRecords(bool flexible, string field)
    {
        int length = ReadLength(flexible, 1, field);
        return length >= 0 ? new RecordData(TakeMemory(length)) : ThrowNull<RecordData>(field);
    }

    public RecordData ReadNullableRecords(bool flexible, string field)
    {
        int length = ReadLength(flexible, 1, field);
        return length >= 0 ? new RecordData(TakeMemory(length)) : default;
    }

    /// <summary>Reads the length of an array whose elements have at least <paramref name="smallestElement"/> bytes each.</summary>
    public int ReadArrayLength(bool flexible, int smallestElement, string field)
    {
        int length = ReadNullableArrayLength(flexible, smallestElement, field);
        return length >= 0 ? length : ThrowNull<int>(field);
    }

    /// <summary>Like <see cref="ReadArrayLength"/>, but a negative number stands for null.</summary>
    public int ReadNullableArrayLength(bool flexible, int smallestElement, string field)
    {
        int length = ReadLength(flexible, smallestElement, field);
        CountElements(Math.Max(length, 0), field);
        return length;
    }

    /// <summary>The initial capacity for a list of structures that claims to have <paramref name="count"/> elements.</summary>
    public static int InitialCapacity(int count) => Math.Min(count, MaxInitialCapacity);

    /// <summary>Most lists have one element, and a list that grows by itself takes room for four.</summary>
    internal static List<T> WithRoom<T>(List<T>? list, int count)
    {
        list ??= [];
        list.Capacity = Math.Max(list.Capacity, InitialCapacity(count));
        return list;
    }

    /// <summary>Reads <paramref name="count"/> elements and appends them to <paramref name="list"/>. A negative count gives null.</summary>
    public List<sbyte>? ReadInt8List(List<sbyte>? list, int count)
    {
        if (count < 0)
        {
            return null;
        }

        Take(count).CopyTo(MemoryMarshal.AsBytes(Extend(list ??= [], count)));
        return list;
    }

    /// <inheritdoc cref="ReadInt8List"/>
    public List<short>? ReadInt16List(List<short>? list, int count)
    {
        if (count < 0)
        {
            return null;
        }

        ReadOnlySpan<short> source = MemoryMarshal.Cast<byte, short>(Take(count * sizeof(short)));
        BinaryPrimitives.ReverseEndianness(source, Extend(list ??= [], count));
        return list;
    }

    /// <inheritdoc cref="ReadInt8List"/>
    public List<int>? ReadInt32List(List<int>? list, int count)
    {
        if (count < 0)
        {
            return null;
        }

        ReadOnlySpan<int> source = MemoryMarshal.Cast<byte, int>(Take(count * sizeof(int)));
        BinaryPrimitives.ReverseEndianness(source, Extend(list ??= [], count));
        return list;
    }

    /// <inheritdoc cref="ReadInt8List"/>
    public List<long>? ReadInt64List(List<long>? list, int count)
    {
        if (count < 0)
        {
            return null;
        }

        ReadOnlySpan<long> source = MemoryMarshal.Cast<byte, long>(Take(count * sizeof(long)));
        BinaryPrimitives.ReverseEndianness(source, Extend(list ??= [], count));
        return list;
    }

    /// <inheritdoc cref="ReadInt8List"/>
    public List<Guid>? ReadUuidList(List<Guid>? list, int count)
    {
        if (count < 0)
        {
            return null;
        }

        foreach (ref Guid value in Extend(list ??= [], count))
        {
            value = ReadUuid();
        }

        return list;
    }

    /// <inheritdoc cref="ReadInt8List"/>
    public List<string>? ReadStringList(List<string>? list, int count, bool flexible, string field)
    {
        if (count < 0)
        {
            return null;
        }

        list ??= [];
        list.EnsureCapacity(InitialCapacity(count));
        for (; count > 0; count--)
        {
            list.Add(ReadString(flexible, field));
        }

        return list;
    }

    /// <summary>
    /// Reads the tag of the next tagged field. <paramref name="end"/> is the <see cref="Position"/> at which its value ends according to the sender,
    /// which only matters for unknown tags.
    /// </summary>
    public int ReadTag(out int end)
    {
        int tag = (int)ReadUnsignedVarint();
        end = unchecked((int)ReadUnsignedVarint() + _position);
        return tag;
    }

    /// <summary>Checks that the value of a tagged field ended where <see cref="ReadTag"/> said it would.</summary>
    public readonly void EndTag(int end, string field)
    {
        if (_position != end)
        {
            throw new ProtocolException(
                ProtocolFailure.TaggedFieldLength, $"{field} ends at byte {_position}, but its length says {end}.", field, _position);
        }
    }

    /// <summary>Reads a tagged field that is not defined here, up to <paramref name="end"/>.</summary>
    public RawTaggedField ReadUnknownTag(int tag, int end)
    {
        int length = unchecked(end - _position);
        if ((uint)length > (uint)Remaining)
        {
            ThrowBeyondEnd((uint)length, "tagged field");
        }

        CountElements(1, "tagged field");
        if (Meter is null)
        {
            return new(tag, TakeMemory(length));
        }

        // A slice would keep the whole frame alive after a waiting request has released it.
        Reserve(length);
        return new(tag, Take(length).ToArray());
    }

    /// <summary>Reads the tagged fields of a structure that defines none. Returns null if there are none.</summary>
    public List<RawTaggedField>? ReadTaggedFields()
    {
        List<RawTaggedField>? fields = null;
        for (uint left = ReadUnsignedVarint(); left > 0; left--)
        {
            int tag = ReadTag(out int end);
            (fields ??= []).Add(ReadUnknownTag(tag, end));
        }

        return fields;
    }

    /// <summary>Reads <paramref name="count"/> bytes without interpreting them.</summary>
    public ReadOnlyMemory<byte> ReadRaw(int count)
    {
        if (count < 0)
        {
            ThrowNegative(count, "raw bytes");
        }

        return TakeMemory(count);
    }

    /// <exception cref="ProtocolException">Bytes remain.</exception>
    public readonly void RequireEnd()
    {
        if (Remaining != 0)
        {
            throw new ProtocolException(
                ProtocolFailure.TrailingBytes, $"{Remaining} bytes follow the end of the message at byte {_position}.", position: _position);
        }
    }

    /// <summary>Small costs are added up, so that an ordinary request calls the meter only here.</summary>
    internal void ReserveRest()
    {
        Meter?.Reserve(_unreserved);
        _unreserved = 0;
    }

    private static Span<T> Extend<T>(List<T> list, int count)
    {
        int start = list.Count;
        CollectionsMarshal.SetCount(list, start + count);
        return CollectionsMarshal.AsSpan(list)[start..];
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ReadOnlySpan<byte> Take(int count)
    {
        int start = _position;
        if ((uint)count > (uint)(_span.Length - start))
        {
            ThrowBeyondEnd(count, "field");
        }

        _position = start + count;
        return _span.Slice(start, count);
    }

    private void CountElements(int count, string field)
    {
        if ((_elements += count) > MaxElements)
        {
            ProtocolException.ThrowTooManyElements(field, _elements, MaxElements, _position);
        }

        Reserve((long)count * CostOfElement);
    }

    private void Reserve(long bytes)
    {
        _unreserved += bytes;
        if (_unreserved > MaxUnreserved)
        {
            ReserveRest();
        }
    }

    private string TakeString(int length, string field)
    {
        Reserve((long)length * CostOfStringByte);

        // The second check is for malformed UTF-8, which takes up to three times its size when it is written again.
        string? text = RefusesLongStrings && length > StringLimit.MaxBytes ? null : Decode(Take(length));
        return text is null || (RefusesLongStrings && StringLimit.IsExceededBy(text))
            ? throw ProtocolException.StringTooLong(field, text is null ? length : Encoding.UTF8.GetByteCount(text), _position)
            : text;
    }

    private readonly string Decode(ReadOnlySpan<byte> utf8) => Names?.Decode(utf8) ?? Encoding.UTF8.GetString(utf8);

    private ReadOnlyMemory<byte> TakeMemory(int count)
    {
        int start = _position;
        if ((uint)count > (uint)(_span.Length - start))
        {
            ThrowBeyondEnd(count, "field");
        }

        _position = start + count;
        return _memory.Slice(start, count);
    }

    private ulong ReadLongVarint(int largestSize)
    {
        ulong value = 0;
        for (int i = 0; i < largestSize; i++)
        {
            byte next = Take(1)[0];
            value |= (ulong)(next & 0x7f) << (7 * i);
            if (next < 0x80)
            {
                return value;
            }
        }

        throw new ProtocolException(
            ProtocolFailure.VarintTooLong, $"A varint of more than {largestSize} bytes ends at byte {_position}.", position: _position);
    }

    private int ReadStringLength(bool flexible, string field)
    {
        if (flexible)
        {
            return ReadLength(true, 1, field);
        }

        int length = ReadInt16();
        if (length > Remaining)
        {
            ThrowBeyondEnd(length, field);
        }

        return length;
    }

    private int ReadLength(bool flexible, int smallestElement, string field)
    {
        int length = flexible ? unchecked((int)ReadUnsignedVarint() - 1) : ReadInt32();
        if ((long)length * smallestElement > Remaining)
        {
            ThrowBeyondEnd(length, field);
        }

        return length;
    }

    [DoesNotReturn]
    private readonly void ThrowBeyondEnd(long length, string field) => throw new ProtocolException(
        ProtocolFailure.LengthBeyondEnd, $"{field} at byte {_position} claims {length}, but {Remaining} bytes remain.", field, _position);

    [DoesNotReturn]
    private readonly void ThrowNegative(long length, string field) => throw new ProtocolException(
        ProtocolFailure.NegativeLength, $"{field} at byte {_position} has the length {length}.", field, _position);

    [DoesNotReturn]
    private readonly T ThrowNull<T>(string field) => throw new ProtocolException(
        ProtocolFailure.NullForNonNullable, $"{field} at byte {_position} is null, which this version does not allow.", field, _position);
}
