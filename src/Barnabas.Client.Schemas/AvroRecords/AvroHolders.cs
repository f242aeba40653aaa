using System.Text;
using Avro;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Languages.Avro;

namespace Barnabas.Client.Schemas.AvroRecords;

/// <summary>
/// Makes the Apache.Avro schema that generic values carry. The library refuses some schemas that registries accept.
/// Those are built type by type, without aliases, defaults and invalid logical types.
/// </summary>
internal sealed class AvroHolders
{
    private readonly Dictionary<AvroType, Schema> _built = [];

    /// <exception cref="InvalidSchemaException">The type is too large or too deep with its references in it.</exception>
    public static Schema Of(AvroType type) => TryParse(type) ?? AvroSchemas.Checked(() => new AvroHolders().Build(type));

    /// <summary>Null if Apache.Avro refuses the type.</summary>
    public static Schema? TryParse(AvroType type)
    {
        try
        {
            return Schema.Parse(AvroPrinter.PrintResolved(type));
        }
        catch (Exception e) when (e is AvroException or ArgumentException or FormatException or OverflowException
            or InvalidCastException or Newtonsoft.Json.JsonException)
        {
            return null;
        }
    }

    private static string NameOf(AvroType type) => AvroLibrary.Escape(type.Name);

    private static string? NamespaceOf(AvroType type) => type.Namespace.Length > 0 ? type.Namespace : null;

    private static Schema BuildEnum(AvroType type)
    {
        StringBuilder text = new("""{"type":"enum" """);
        text.AppendName("name").AppendQuoted($"{type.Namespace}.{NameOf(type)}".TrimStart('.')).AppendName("symbols").Append('[');
        foreach (string symbol in type.Symbols)
        {
            text.Separate().AppendQuoted(AvroLibrary.Escape(symbol));
        }

        return Schema.Parse(text.Append("]}").ToString());
    }

    private Schema Build(AvroType type) => _built.TryGetValue(type, out Schema? known) ? known : _built[type] = type.Kind switch
    {
        AvroKind.Record => BuildRecord(type),
        AvroKind.Array => ArraySchema.Create(Build(type.Element!)),
        AvroKind.Map => MapSchema.CreateMap(Build(type.Element!)),
        AvroKind.Union => UnionSchema.Create([.. type.Branches.Select(Build)]),
        _ when TryParse(type) is { } parsed => parsed,
        AvroKind.Enum => BuildEnum(type),
        AvroKind.Fixed when type.Size > 0 => FixedSchema.Create(NameOf(type), type.Size, NamespaceOf(type)),

        // The library has no fixed of size 0. An empty record has the same encoding.
        AvroKind.Fixed => BuildRecord(type),
        _ => PrimitiveSchema.NewInstance(type.Name),
    };

    private RecordSchema BuildRecord(AvroType type)
    {
        RecordSchema record = RecordSchema.Create(NameOf(type), [], NamespaceOf(type));
        _built.Add(type, record);
        record.Fields = [.. type.Fields.Select((field, position) => new Field(Build(field.Type), AvroLibrary.Escape(field.Name), position))];
        return record;
    }
}
