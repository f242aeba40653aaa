using System.Buffers.Binary;

namespace Barnabas.Protocol.Telemetry;

/// <summary>Steps through the fields of one Protobuf message, without descending into them.</summary>
internal ref struct ProtobufFields(ReadOnlySpan<byte> message)
{
    public const int Varint = 0, Fixed64 = 1, Delimited = 2, Fixed32 = 5;

    private ReadOnlySpan<byte> _rest = message;
    private ulong _tag;

    /// <summary>The value of a varint or of a field of 64 bits.</summary>
    public ulong Number { get; private set; }

    /// <summary>The content of a delimited field.</summary>
    public ReadOnlySpan<byte> Bytes { get; private set; }

    public readonly bool Is(int field, int wireType = Delimited) => _tag == (uint)((field << 3) | wireType);

    /// <exception cref="InvalidDataException">The bytes are not a Protobuf message.</exception>
    public bool MoveNext()
    {
        if (_rest.IsEmpty)
        {
            return false;
        }

        _tag = ReadVarint();
        switch (_tag >> 3 == 0 ? -1 : (int)(_tag & 7))
        {
            case Varint:
                Number = ReadVarint();
                break;
            case Fixed64:
                Number = BinaryPrimitives.ReadUInt64LittleEndian(Take(sizeof(long)));
                break;
            case Delimited:
                Bytes = Take(ReadVarint());
                break;
            case Fixed32:
                Take(sizeof(int));
                break;
            default:
                throw new InvalidDataException($"{_tag} is not the tag of a Protobuf field.");
        }

        return true;
    }

    /// <summary>Moves to the next delimited field with this number.</summary>
    public bool MoveTo(int field)
    {
        while (MoveNext())
        {
            if (Is(field))
            {
                return true;
            }
        }

        return false;
    }

    private ReadOnlySpan<byte> Take(ulong length)
    {
        var taken = length <= (ulong)_rest.Length ? _rest[..(int)length] : throw new InvalidDataException("A Protobuf message ends inside a field.");
        _rest = _rest[taken.Length..];
        return taken;
    }

    private ulong ReadVarint()
    {
        ulong value = 0;
        for (int shift = 0; shift < 64; shift += 7)
        {
            byte next = Take(1)[0];
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }

        throw new InvalidDataException("A Protobuf varint has more than ten bytes.");
    }
}
