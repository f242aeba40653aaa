using System.Globalization;
using System.Text.Json;
using Barnabas.Schemas.Languages;

namespace Barnabas.Schemas.Registry;

/// <summary>What an id stands for.</summary>
/// <param name="Context">The context in which its id and its references count.</param>
/// <param name="TypeName">The API's name of the language. A topic that was taken over may contain ones that we do not know.</param>
/// <param name="Text">As it is stored.</param>
/// <param name="References">In the order in which they are stored.</param>
/// <param name="Metadata">In the form of <see cref="DataContracts"/>.</param>
/// <param name="RuleSet">In the form of <see cref="DataContracts"/>.</param>
internal sealed record SchemaContent(string Context, string TypeName, string Text, IReadOnlyList<SchemaReference> References, string? Metadata, string? RuleSet)
{
    public const string Avro = "AVRO";
    public const string Json = "JSON";
    public const string Protobuf = "PROTOBUF";

    public SchemaType? Type => TypeName switch
    {
        Avro => SchemaType.Avro,
        Json => SchemaType.Json,
        Protobuf => SchemaType.Protobuf,
        _ => null,
    };

    /// <summary>Reads the members that records and requests have in common.</summary>
    public static SchemaContent Read(JsonElement json, string context) => new(
        context,
        json.Text("schemaType")?.ToUpperInvariant() switch
        {
            null or "" or Avro => Avro,
            Json => Json,
            Protobuf => Protobuf,
            _ => json.Text("schemaType")!,
        },
        json.Text("schema") ?? "",
        SchemaReference.ReadAll(json),
        DataContracts.Read(json, "metadata"),
        DataContracts.Read(json, "ruleSet"));

    /// <summary>Equal for two schemas if everything but the spelling of their references' subjects is.</summary>
    public UInt128 Identify() => Fingerprint.Of([TypeName, Text, Metadata, RuleSet, .. ReferenceParts(References)]);

    /// <summary>Identifies the schema by our print of it, without metadata and rules.</summary>
    public UInt128 IdentifyPrint(ParsedSchema parsed, bool normalize) => Fingerprint.Of(
        [TypeName, normalize ? parsed.NormalizedText : parsed.Text, .. ReferenceParts((normalize ? SortedReferences() : References).Distinct())]);

    public SchemaContent Printed(ParsedSchema parsed, bool normalize) =>
        normalize ? this with { Text = parsed.NormalizedText, References = SortedReferences() } : this with { Text = parsed.Text };

    /// <summary>Writes the members that records and responses have in common.</summary>
    /// <param name="json">Inside an object.</param>
    /// <param name="qualify">Whether references name their context, for clients that would look for them in the default one.</param>
    public void Write(Utf8JsonWriter json, bool qualify)
    {
        if (TypeName != Avro)
        {
            json.WriteString("schemaType", TypeName);
        }

        if (References.Count > 0)
        {
            json.WriteStartArray("references");
            foreach (var reference in References)
            {
                json.WriteStartObject();
                json.WriteString("name", reference.Name);
                var target = reference.SubjectIn(Context);
                json.WriteString("subject", qualify && target.Context != SubjectName.DefaultContext ? target.ToString() : reference.Subject);
                json.WriteNumber("version", reference.Version);
                json.WriteEndObject();
            }

            json.WriteEndArray();
        }

        DataContracts.Write(json, "metadata", Metadata);
        DataContracts.Write(json, "ruleSet", RuleSet);
        json.WritePropertyName("schema");
        LongJsonStrings.WriteValue(json, Text);
    }

    private SchemaReference[] SortedReferences() => [.. References.OrderBy(reference => reference.Name, StringComparer.Ordinal)];

    private IEnumerable<string> ReferenceParts(IEnumerable<SchemaReference> references) => references.SelectMany(reference =>
        new[] { reference.Name, reference.SubjectIn(Context).ToString(), reference.Version.ToString(CultureInfo.InvariantCulture) });
}
