namespace Barnabas.Tools.Schemas;

/// <summary>Tells whether the console producer or consumer is asked to use schemas, without loading anything for them. Stateless.</summary>
internal static class SchemaProperties
{
    public static bool AreUsed(IReadOnlyDictionary<string, string> properties) => properties.ContainsKey(ToolRegistry.UrlKey) || NameSchema(properties);

    public static bool NameSchema(IReadOnlyDictionary<string, string> properties) => properties.Keys.Any(static key =>
        key.StartsWith("key.schema", StringComparison.Ordinal) || key.StartsWith("value.schema", StringComparison.Ordinal));

    /// <summary>The schema type of one of Confluent's classes, such as <c>AvroMessageReader</c>; null for any other class.</summary>
    /// <param name="className">With or without its package.</param>
    /// <param name="suffix"><c>MessageReader</c> or <c>MessageFormatter</c>.</param>
    public static string? TypeOfClass(string? className, string suffix) => className?[(className.LastIndexOf('.') + 1)..] switch
    {
        var name when name == "Avro" + suffix => "avro",
        var name when name == "Protobuf" + suffix => "protobuf",
        var name when name == "JsonSchema" + suffix => "json",
        _ => null,
    };
}
