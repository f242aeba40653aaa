using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Barnabas.Schemas.Languages.Avro;

/// <summary>Turns JSON into Avro's binary encoding. It takes what <see cref="AvroDecoder"/> writes, and Avro's own JSON encoding.</summary>
internal sealed class AvroEncoder(IBufferWriter<byte> payload, WorkBudget budget)
{
    private long _written;

    /// <summary>Whether text may stand for the bytes of a decimal.</summary>
    private bool IsLenient { get; init; }

    public static void Encode(AvroType root, JsonElement value, IBufferWriter<byte> payload, bool isLenient = false)
    {
        JsonText.CheckParsed(JsonMarshal.GetRawUtf8Value(value));
        AvroEncoder encoder = new(payload, WorkBudget.ForValue(JsonText.SizeOf(value))) { IsLenient = isLenient };
        if (root.Kind == AvroKind.Bytes)
        {
            // Confluent's serializers write a schema of just bytes without the length.
            encoder.RefuseText(root, value, FieldPath.Root);
            encoder.Put(AvroScalars.ToBytes(root, value) ?? throw Mismatch(root, value, FieldPath.Root, isDefault: false));
        }
        else
        {
            encoder.Write(root, value, FieldPath.Root, depth: 0, isDefault: false);
        }
    }

    /// <summary>Null if the default does not fit, or needs another one that does not.</summary>
    public static byte[]? EncodeDefault(AvroType type, JsonElement value, WorkBudget budget)
    {
        ArrayBufferWriter<byte> bytes = new();
        try
        {
            new AvroEncoder(bytes, budget).Write(type, value, FieldPath.Root, depth: 0, isDefault: true);
            return bytes.WrittenSpan.ToArray();
        }
        catch (InvalidPayloadException)
        {
            return null;
        }
    }

    private static InvalidPayloadException Mismatch(AvroType type, JsonElement value, FieldPath path, bool isDefault)
    {
        AvroType expected = type.Branches.Where(static branch => branch.Kind != AvroKind.Null).ToList() is [AvroType only] ? only : type;
        return new InvalidPayloadException(
            $"At {path}, {(isDefault ? "the schema's default " : "")}{JsonText.Show(value)} is not {AvroScalars.Expectation(expected)}.");
    }

    private void Write(AvroType type, JsonElement value, FieldPath path, int depth, bool isDefault)
    {
        budget.Spend();
        if (depth > SchemaLimits.MaxDepth)
        {
            throw new InvalidPayloadException($"With its defaults, the value nests deeper than {SchemaLimits.MaxDepth} levels at {path}.");
        }

        switch (type.Kind, value.ValueKind)
        {
            case (AvroKind.Union, _):
                (int index, JsonElement inner) = isDefault ? (BranchOfDefault(type, value), value) : AvroUnions.Choose(type, value, path, budget);
                Put(index >= 0 ? AvroScalars.Long(index) : throw Mismatch(type, value, path, isDefault));
                Write(type.Branches[index], inner, path, depth, isDefault);
                break;
            case (AvroKind.Record, JsonValueKind.Object):
                WriteRecord(type, value, path, depth + 1, isDefault);
                break;
            case (AvroKind.Array, JsonValueKind.Array):
                BeginBlock(value.GetArrayLength());
                foreach ((int position, JsonElement item) in value.EnumerateArray().Index())
                {
                    Write(type.Element!, item, path.Item(position), depth + 1, isDefault);
                }

                Put([0]);
                break;
            case (AvroKind.Map, JsonValueKind.Object):
                OrderedDictionary<string, JsonElement> entries = MembersOf(value, isDefault);
                BeginBlock(entries.Count);
                foreach ((string key, JsonElement entry) in entries)
                {
                    Put(AvroScalars.String(key));
                    Write(type.Element!, entry, path.Field(key), depth + 1, isDefault);
                }

                Put([0]);
                break;
            default:
                budget.Spend(JsonText.SizeOf(value) / 64);
                if (!isDefault)
                {
                    RefuseText(type, value, path);
                }

                Put((isDefault ? AvroScalars.EncodeDefault(type, value) : AvroScalars.Encode(type, value)) ?? throw Mismatch(type, value, path, isDefault));
                break;
        }
    }

    private void RefuseText(AvroType type, JsonElement value, FieldPath path)
    {
        if (!IsLenient && AvroScalars.IsTextForDecimal(type, value))
        {
            throw Mismatch(type, value, path, isDefault: false);
        }
    }

    private int BranchOfDefault(AvroType union, JsonElement value) =>
        Enumerable.Range(0, union.Branches.Count).FirstOrDefault(index => AvroDefaults.Fits(union.Branches[index], value, budget, isRead: true), -1);

    private void WriteRecord(AvroType record, JsonElement value, FieldPath path, int depth, bool isDefault)
    {
        OrderedDictionary<string, JsonElement> members = MembersOf(value, isDefault);
        if (!isDefault && members.Keys.FirstOrDefault(name => !record.Fields.Has(name)) is { } unknown)
        {
            string fields = JsonText.Show(record.Fields.Select(static field => field.Name));
            throw new InvalidPayloadException($"At {path}, the record {record} has no field '{JsonText.Shorten(unknown)}'. It has {fields}.");
        }

        foreach (AvroField field in record.Fields)
        {
            bool isGiven = members.TryGetValue(field.Name, out JsonElement member);
            member = isGiven
                ? member
                : field.Default ?? throw new InvalidPayloadException($"The field {path.Field(field.Name)} is missing, and has no default.");
            Write(field.Type, member, path.Field(field.Name), depth, isDefault || !isGiven);
        }
    }

    /// <summary>A default may be read many times, which the budget for the value's own size does not cover.</summary>
    private OrderedDictionary<string, JsonElement> MembersOf(JsonElement value, bool isDefault)
    {
        budget.Spend(isDefault ? JsonText.SizeOf(value) / 32 : 0);
        return JsonText.Members(value);
    }

    private void BeginBlock(int count)
    {
        if (count > 0)
        {
            Put(AvroScalars.Long(count));
        }
    }

    private void Put(ReadOnlySpan<byte> bytes)
    {
        if ((_written += bytes.Length) > SchemaLimits.MaxDecodedSize)
        {
            throw new InvalidPayloadException($"The record would be larger than {SchemaLimits.MaxDecodedSize} bytes.");
        }

        payload.Write(bytes);
    }
}
