using static Barnabas.Broker.Configuration.ConfigImportance;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>The schema registry. Apache Kafka has none of these keys.</summary>
internal static class SchemasConfigs
{
    public static readonly ThemeBuilder Theme = new("Schema registry");

    public static readonly ConfigKey<bool> SchemaRegistryEnable =
        Theme.Boolean("barnabas.schema.registry.enable", Medium).Default(true).Internal().ActedOn()
            .Doc("Serve the schema registry, which keeps its data in the topic _schemas. It costs nothing until it is used.");

    public static readonly ConfigKey<string> SchemaRegistryGroupId =
        Theme.String("barnabas.schema.registry.group.id", Low).Default("schema-registry").Internal().ActedOn()
            .Doc("The group through which other registries elect their writer. While it has members, this registry is read-only.");
}
