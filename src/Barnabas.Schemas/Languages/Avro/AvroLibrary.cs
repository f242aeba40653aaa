using System.Text;
using Avro;
using Newtonsoft.Json;

namespace Barnabas.Schemas.Languages.Avro;

/// <summary>Uses Apache.Avro to parse the structure of a schema: its names, fields, symbols and unions.</summary>
/// <remarks>
/// Given a whole schema, the library refuses much that Java's Avro accepts: more than 64 levels of JSON, names used before their definition, types without
/// a namespace inside one, invalid logical types, an alias that is also a field, a fixed of size 0. So it gets one outline at a time, without all these.
/// </remarks>
internal sealed class AvroLibrary
{
    private const int MaxInvalidNames = 10_000;

    private readonly SchemaNames _names = new();
    private readonly HashSet<AvroType> _undeclared = [];

    /// <summary>The error for each invalid name. Other registries accept such names, and the encoding does not depend on them.</summary>
    public Dictionary<string, string> InvalidNames { get; } = [];

    /// <summary>Makes a name valid, by writing <c>order-id</c> as <c>order_x2Did</c>.</summary>
    public static string Escape(string name) => IsValid(name) ? name : string.Concat(name.Select(static (character, index) =>
        char.IsLetter(character) || character == '_' || (index > 0 && char.IsDigit(character)) ? $"{character}" : $"_x{(int)character:X2}"));

    /// <summary>Makes a name known to outlines.</summary>
    public void Declare(AvroType type)
    {
        try
        {
            Run($"the type {type}", () => _names.Add(FixedSchema.Create(type.Name, 1, type.Namespace.Length > 0 ? type.Namespace : null)));
        }
        catch (InvalidSchemaException error) when (type.Name.Length > 0 && _undeclared.Count < MaxInvalidNames)
        {
            _undeclared.Add(type);
            InvalidNames.TryAdd(type.Name, error.Message);
        }
    }

    public void CheckDefinition(AvroType type)
    {
        StringBuilder outline = new("{\"name\":\"Outline\"");
        if (type.Kind == AvroKind.Record)
        {
            outline.Append(",\"type\":\"record\",\"fields\":[");
            foreach (AvroField field in type.Fields)
            {
                outline.Separate().Append("{\"type\":\"int\"").AppendName("name").AppendQuoted(Escape(field.Name)).Append('}');
                string place = $"the field {type}.{JsonText.Shorten(field.Name)}";
                CheckName(field.Name, place);
                CheckUse(field.Type, place);
            }
        }
        else if (type.Kind == AvroKind.Enum)
        {
            outline.Append(",\"type\":\"enum\"");
            if (type.DefaultSymbol is { } defaultSymbol)
            {
                outline.AppendName("default").AppendQuoted(Escape(defaultSymbol));
            }

            outline.Append(",\"symbols\":[");
            foreach (string symbol in type.Symbols)
            {
                CheckName(symbol, $"the type {type}");
                outline.Separate().AppendQuoted(Escape(symbol));
            }
        }
        else
        {
            return;
        }

        Run($"the type {type}", () => Schema.Parse(outline.Append("]}").ToString()));
    }

    /// <summary>Checks the unions in the type of a field, or of the whole schema.</summary>
    public void CheckUse(AvroType type, string place)
    {
        if (type.Kind == AvroKind.Union)
        {
            StringBuilder outline = new("[");
            foreach (AvroType branch in type.Branches)
            {
                _ = branch.Kind switch
                {
                    AvroKind.Union => throw new InvalidSchemaException($"In {place}, a union holds another union. Merge the two."),
                    AvroKind.Array => outline.Separate().Append("{\"type\":\"array\",\"items\":\"int\"}"),
                    AvroKind.Map => outline.Separate().Append("{\"type\":\"map\",\"values\":\"int\"}"),
                    _ when _undeclared.Contains(branch) => outline,
                    _ => outline.Separate().AppendQuoted(branch.FullName),
                };
                CheckUse(branch, place);
            }

            Run(place, () => Schema.Parse(outline.Append(']').ToString(), _names));
        }
        else if (type.Element is { } element)
        {
            CheckUse(element, place);
        }
    }

    private static bool IsValid(string name) =>
        name.Length > 0 && !char.IsDigit(name[0]) && name.All(static character => char.IsLetterOrDigit(character) || character == '_');

    private void CheckName(string name, string place)
    {
        if (!IsValid(name))
        {
            string error = $"In {place}, '{JsonText.Shorten(name)}' is not a valid name. Use letters, digits and '_', and no digit first.";
            if (name.Length == 0 || InvalidNames.Count >= MaxInvalidNames)
            {
                throw new InvalidSchemaException(error);
            }

            InvalidNames.TryAdd(name, error);
        }
    }

    private static void Run(string place, Action parse)
    {
        try
        {
            parse();
        }
        catch (Exception error) when (error is AvroException or JsonException or InvalidCastException)
        {
            // The library's position is one in the outline, which the user has never seen.
            string reason = JsonText.Shorten(error.Message.Split(" at '")[0]);
            throw new InvalidSchemaException($"In {place}: {reason.TrimEnd('.')}.", error);
        }
    }
}
