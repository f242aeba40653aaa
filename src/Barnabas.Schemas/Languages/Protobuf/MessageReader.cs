using System.Buffers.Binary;

namespace Barnabas.Schemas.Languages.Protobuf;

/// <summary>Reads one message from Protobuf's binary format.</summary>
internal sealed class MessageReader(Func<ProtoMessage, int, ProtoField?> findExtension)
{
    private static readonly ProtoMessage NoFields = new("Unknown");

    private int _values;

    public static ulong ReadVarint(ref ReadOnlySpan<byte> bytes)
    {
        ulong value = 0;
        for (int shift = 0; shift < 70; shift += 7)
        {
            byte next = Take(ref bytes, 1)[0];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }

        throw new InvalidPayloadException("A varint is longer than 10 bytes.");
    }

    /// <exception cref="InvalidPayloadException">The bytes are malformed or exceed a limit.</exception>
    public DynamicMessage Read(ProtoMessage type, ReadOnlySpan<byte> bytes)
    {
        var message = new DynamicMessage(type);
        Merge(message, ref bytes, 0, 1);
        return message;
    }

    private static ReadOnlySpan<byte> Take(ref ReadOnlySpan<byte> bytes, ulong length)
    {
        var taken = length <= (ulong)bytes.Length ? bytes[..(int)length] : throw new InvalidPayloadException("The message ends in the middle of a value.");
        bytes = bytes[taken.Length..];
        return taken;
    }

    private static ReadOnlySpan<byte> TakePrefixed(ref ReadOnlySpan<byte> bytes)
    {
        ulong length = ReadVarint(ref bytes);
        return Take(ref bytes, length);
    }

    private static ulong ReadBits(ref ReadOnlySpan<byte> bytes, WireType wireType) => wireType switch
    {
        WireType.Fixed64 => BinaryPrimitives.ReadUInt64LittleEndian(Take(ref bytes, 8)),
        WireType.Fixed32 => BinaryPrimitives.ReadUInt32LittleEndian(Take(ref bytes, 4)),
        _ => ReadVarint(ref bytes),
    };

    /// <summary>Reads to the end of the bytes, or to the end tag of <paramref name="group"/> unless that is 0. Returns the length without that tag.</summary>
    private int Merge(DynamicMessage message, ref ReadOnlySpan<byte> bytes, int group, int depth)
    {
        if (depth > ProtobufLimits.RecordDepth)
        {
            throw new InvalidPayloadException($"Messages are nested more than {ProtobufLimits.RecordDepth} levels deep.");
        }

        int length = bytes.Length;
        while (!bytes.IsEmpty || group != 0)
        {
            int read = length - bytes.Length;
            ulong tag = ReadVarint(ref bytes);
            var (number, wireType) = ((int)(tag >> 3), (WireType)(tag & 7));
            if (tag > uint.MaxValue || number == 0 || wireType > WireType.Fixed32 || (wireType == WireType.EndGroup && number != group))
            {
                throw new InvalidPayloadException($"{tag} is not a valid tag of a field in {message.Type.FullName}.");
            }

            if (wireType == WireType.EndGroup)
            {
                return read;
            }

            Count();
            var field = message.Type.FieldsByNumber.GetValueOrDefault(number) ?? findExtension(message.Type, number);
            if (field is null || !TryReadField(message, field, wireType, ref bytes, depth))
            {
                (message.Unknown ??= []).Add(new(number, wireType, ReadUnknown(number, wireType, ref bytes, depth)));
            }
        }

        return length;
    }

    private bool TryReadField(DynamicMessage message, ProtoField field, WireType wireType, ref ReadOnlySpan<byte> bytes, int depth)
    {
        var expected = Scalars.WireTypeOf(field);
        if (field.IsUntyped)
        {
            message.Add(field, ReadUnknown(field.Number, wireType, ref bytes, depth));
        }
        else if (wireType == WireType.Length && field is { IsRepeated: true, IsNumeric: true })
        {
            for (var packed = TakePrefixed(ref bytes); !packed.IsEmpty; Count())
            {
                message.Add(field, Scalars.FromBits(field.Type, ReadBits(ref packed, expected)));
            }
        }
        else if (wireType != expected)
        {
            return false;
        }
        else if (field.Message is { } type)
        {
            var nested = (field.IsRepeated ? null : message.Get(field) as DynamicMessage) ?? new(type);
            if (field.IsDelimited)
            {
                Merge(nested, ref bytes, field.Number, depth + 1);
            }
            else
            {
                var body = TakePrefixed(ref bytes);
                Merge(nested, ref body, 0, depth + 1);
            }

            message.Add(field, nested);
        }
        else
        {
            message.Add(field, field.IsNumeric ? Scalars.FromBits(field.Type, ReadBits(ref bytes, wireType)) : TakePrefixed(ref bytes).ToArray());
        }

        return true;
    }

    private object ReadUnknown(int number, WireType wireType, ref ReadOnlySpan<byte> bytes, int depth)
    {
        var start = bytes;
        return wireType switch
        {
            WireType.Length => TakePrefixed(ref bytes).ToArray(),
            WireType.StartGroup => start[..Merge(new(NoFields), ref bytes, number, depth + 1)].ToArray(),
            _ => ReadBits(ref bytes, wireType),
        };
    }

    private void Count()
    {
        if (++_values > ProtobufLimits.RecordValues)
        {
            throw new InvalidPayloadException($"The message has more than {ProtobufLimits.RecordValues} values.");
        }
    }
}
