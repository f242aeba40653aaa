using Barnabas.Protocol.Generator.Schemas;

namespace Barnabas.Protocol.Tests.Schemas;

/// <summary>Our schemas, parsed once. Immutable.</summary>
internal static class SchemaCatalog
{
    public static IReadOnlyList<SchemaFile> Files { get; } = SchemaFile.ReadAll(Path.Combine(Repository.Root, "protocol"));

    public static IEnumerable<SchemaFile> OfKafka => Files.Where(static file => file.Area != "barnabas");

    public static IReadOnlyDictionary<string, MessageDefinition> Messages { get; } =
        OfKafka.SelectMany(f => f.Messages).ToDictionary(m => m.Name);
}
