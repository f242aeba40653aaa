using System.Text;

namespace Barnabas.Schemas.Languages.Protobuf;

internal sealed class ProtoField(string name, int number) : ProtoElement(name)
{
    public const int MaxNumber = (1 << 29) - 1;

    public int Number => number;

    public FieldLabel Label { get; init; }

    public FieldType Type { get; set; }

    /// <summary>The message or enum, as it was written.</summary>
    public string? TypeName { get; init; }

    /// <summary>Whether a <see cref="ProtobufExcerpt"/> lacks the type, so that values are read like those of unknown fields.</summary>
    public bool IsUntyped { get; set; }

    public ProtoMessage? Message { get; set; }

    public ProtoEnum? Enum { get; set; }

    /// <summary>The message that this field extends, as it was written.</summary>
    public string? ExtendeeName { get; init; }

    public ProtoMessage? Extendee { get; set; }

    public ProtoOneof? Oneof { get; init; }

    public bool IsProto3Optional { get; init; }

    public string JsonName { get; set; } = CamelCase(name, capitalize: false);

    public object? Default { get; set; }

    public bool IsRequired { get; set; }

    public bool IsPacked { get; set; }

    /// <summary>Whether a message is written between a start tag and an end tag, as a group is.</summary>
    public bool IsDelimited { get; set; }

    /// <summary>False if a zero or an empty string cannot be told from a missing value.</summary>
    public bool HasPresence { get; set; }

    public bool IsRepeated => Label == FieldLabel.Repeated;

    public bool IsMap => IsRepeated && Message is { IsMapEntry: true };

    public bool IsNumeric => Type is not (FieldType.String or FieldType.Bytes or FieldType.Message or FieldType.Group);

    /// <summary>The keyword of a scalar type, or the full name of another.</summary>
    public string TypeLabel => Message?.FullName ?? Enum?.FullName ?? Type.ToString().ToLowerInvariant();

    /// <summary>The field's name in JSON and in the value of an option.</summary>
    public string Key => Extendee is null ? Name : $"[{FullName}]";

    public override string OptionsType => "FieldOptions";

    public static string CamelCase(string name, bool capitalize)
    {
        var result = new StringBuilder(name.Length);
        foreach (char c in name)
        {
            if (c != '_')
            {
                result.Append(capitalize ? char.ToUpperInvariant(c) : c);
            }

            capitalize = c == '_';
        }

        return result.ToString();
    }
}

/// <summary>Numbered as in <c>descriptor.proto</c>.</summary>
internal enum FieldLabel
{
    Optional = 1,
    Required,
    Repeated,
}

/// <summary>Numbered as in <c>descriptor.proto</c>.</summary>
internal enum FieldType
{
    Unresolved,
    Double,
    Float,
    Int64,
    UInt64,
    Int32,
    Fixed64,
    Fixed32,
    Bool,
    String,
    Group,
    Message,
    Bytes,
    UInt32,
    Enum,
    SFixed32,
    SFixed64,
    SInt32,
    SInt64,
}
