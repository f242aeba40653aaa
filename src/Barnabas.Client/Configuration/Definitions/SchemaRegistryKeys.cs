using static Barnabas.Client.Configuration.Definitions.KeyForm;

namespace Barnabas.Client.Configuration.Definitions;

/// <summary>The keys for a schema registry, named as in Confluent's serializers, except <c>schema.id.in.header</c>. Immutable.</summary>
internal static class SchemaRegistryKeys
{
    public const string Prefix = "schema.registry.";

    /// <summary>The keys that Java's users write without <see cref="Prefix"/>.</summary>
    public static string[] ShortNames { get; } = ["basic.auth.credentials.source", "basic.auth.user.info", "bearer.auth.token"];

    public static ClientKey[] All { get; } =
    [
        .. new[]
        {
            Text(Prefix + "url", null, "The URLs of the schema registry, separated by commas.").ActedOn(),
            Text(Prefix + "basic.auth.credentials.source", "USER_INFO", "SASL_INHERIT logs in to the registry as to the brokers.").ActedOn(),
            Secret(Prefix + "basic.auth.user.info", "The user and password for the registry, as user:password.").ActedOn(),
            Secret(Prefix + "bearer.auth.token", "A bearer token for the registry.").ActedOn(),
            Text(Prefix + "ssl.ca.location", null, "A PEM file with the certificates to trust for the registry.").ActedOn(),
            Text(Prefix + "ssl.keystore.location", null, "A PKCS #12 file with the certificate to show to the registry.").ActedOn(),
            Secret(Prefix + "ssl.keystore.password", "The password of that file.").ActedOn(),
            Int(Prefix + "request.timeout.ms", 10_000, "How long one request to the registry may take.").From(1).ActedOn(),
            Int(Prefix + "max.retries", 2, "How often to try the registry's URLs again after all have failed.").From(0).ActedOn(),
        }.Select(static key => key.Of(ClientKind.Producer | ClientKind.Consumer)),
        .. new[]
        {
            Flag("auto.register.schemas", true, "Whether a serializer registers its schema, or only looks it up."),
            Flag("use.latest.version", false, "Whether a serializer writes with the latest version of the subject, and registers nothing."),
            Flag("normalize.schemas", false, "Whether the registry ignores orders without meaning when it compares a serializer's schema."),
            Class("key.subject.name.strategy", "TopicNameStrategy", "The subject of keys: TopicNameStrategy, RecordNameStrategy or TopicRecordNameStrategy."),
            Class("value.subject.name.strategy", "TopicNameStrategy", "The subject of values, likewise."),
            Flag("schema.id.in.header", false, "Whether a serializer puts the schema's GUID into a header instead of its id before the payload."),
        }.Select(static key => key.Of(ClientKind.Producer).ActedOn()),
    ];
}
