using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using Barnabas.Schemas.Languages.Avro;

namespace Barnabas.Client.Schemas.AvroRecords;

/// <summary>
/// Reads Avro's binary encoding from memory. Apache.Avro's own decoder believes every length and depth, so a few bytes of one bad record could exhaust a
/// consumer's memory or overflow its stack. For one payload.
/// </summary>
internal sealed class BoundedDecoder(ReadOnlyMemory<byte> payload)
{
    /// <summary>Items such as null take no bytes.</summary>
    private const int MaxEmptyItems = 1 << 16;

    private const int MaxFieldsPerByte = 256;

    private long _fieldsLeft = MaxFieldsPerByte * ((long)payload.Length + 1024);
    private long _itemsLeft = (long)payload.Length + MaxEmptyItems;
    private int _position;

    public bool ReadBoolean() => Take(1)[0] switch
    {
        0 => false,
        1 => true,
        _ => throw Invalid("a boolean that is neither 0 nor 1"),
    };

    public int ReadInt() => ReadLong() is >= int.MinValue and <= int.MaxValue and var value ? (int)value : throw Invalid("an int of more than 32 bits");

    public long ReadLong()
    {
        ulong zigzag = 0;
        for (int shift = 0; shift < 64; shift += 7)
        {
            byte next = Take(1)[0];
            zigzag |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                return (long)(zigzag >> 1) ^ -(long)(zigzag & 1);
            }
        }

        throw Invalid("a number of more than 64 bits");
    }

    public float ReadFloat() => BinaryPrimitives.ReadSingleLittleEndian(Take(sizeof(float)));

    public double ReadDouble() => BinaryPrimitives.ReadDoubleLittleEndian(Take(sizeof(double)));

    public byte[] ReadBytes() => Take(ReadLong()).ToArray();

    public string ReadString() => Encoding.UTF8.GetString(Take(ReadLong()));

    public byte[] ReadFixed(int size) => Take(size).ToArray();

    /// <summary>The position of a branch or a symbol.</summary>
    public int ReadIndex(int count)
    {
        int index = ReadInt();
        return (uint)index < count ? index : throw Invalid($"the index {index} in a union or an enum of {count}");
    }

    /// <summary>Whether an array or a map has another item. <paramref name="left"/> starts at 0.</summary>
    public bool NextItem(ref long left)
    {
        left = left > 1 ? left - 1 : ReadCount();
        return left > 0;
    }

    /// <summary>Records take no bytes of their own, so the payload bounds neither their number nor their depth.</summary>
    public void BeginRecord(int fields)
    {
        _fieldsLeft -= fields;
        if (_fieldsLeft < 0 || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw Invalid("values that are too many or nested too deeply, or a record that contains itself");
        }
    }

    /// <summary>Reads a value and stays before it.</summary>
    public object? Peek(Func<BoundedDecoder, object?> read)
    {
        int position = _position;
        long itemsLeft = _itemsLeft;
        object? value = read(this);
        _position = position;
        _itemsLeft = itemsLeft;
        return value;
    }

    public void Skip(AvroType type)
    {
        switch (type.Kind)
        {
            case AvroKind.Int or AvroKind.Long or AvroKind.Enum:
                ReadLong();
                break;
            case AvroKind.Union:
                Skip(type.Branches[ReadIndex(type.Branches.Count)]);
                break;
            case AvroKind.Record:
                BeginRecord(type.Fields.Count);
                for (int index = 0; index < type.Fields.Count; index++)
                {
                    Skip(type.Fields[index].Type);
                }

                break;
            case AvroKind.Array or AvroKind.Map:
                for (long left = 0; NextItem(ref left);)
                {
                    Take(type.Kind == AvroKind.Map ? ReadLong() : 0);
                    Skip(type.Element!);
                }

                break;
            default:
                Take(type.Kind switch
                {
                    AvroKind.Boolean => 1,
                    AvroKind.Float => sizeof(float),
                    AvroKind.Double => sizeof(double),
                    AvroKind.Bytes or AvroKind.String => ReadLong(),
                    _ => type.Size,
                });
                break;
        }
    }

    private long ReadCount()
    {
        long count = ReadLong();
        if (count < 0)
        {
            // A negative count is followed by the block's size in bytes.
            count = -Math.Max(count, -long.MaxValue);
            ReadLong();
        }

        _itemsLeft -= count;
        return _itemsLeft >= 0 ? count : throw Invalid("more items than bytes");
    }

    private ReadOnlySpan<byte> Take(long count)
    {
        if ((ulong)count > (ulong)(payload.Length - _position))
        {
            throw Invalid("a value that goes beyond its end");
        }

        _position += (int)count;
        return payload.Span.Slice(_position - (int)count, (int)count);
    }

    private InvalidDataException Invalid(string what) => new($"The Avro payload has {what}, at byte {_position}.");
}
