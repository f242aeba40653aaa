using System.Security.Cryptography.X509Certificates;
using System.Text;
using Barnabas.Network.Security;

namespace Barnabas.Client.Serialization;

/// <summary>The schema registry for the serializers and deserializers of the package <c>Barnabas.Client.Schemas</c>, and how they use it. Immutable.</summary>
public sealed record SchemaRegistryOptions
{
    /// <summary><c>schema.registry.url</c>: one or more URLs, separated by commas. The next one is used when one fails.</summary>
    /// <remarks>
    /// Deserializers look an id up under the topic's subject, so they follow its alias or context. With a strategy that
    /// names subjects after records, or to write into a context, append <c>/contexts/.name</c> to the URL.
    /// </remarks>
    public string? Url { get; init; }

    /// <summary><c>schema.registry.basic.auth.user.info</c>: <c>user:password</c>.</summary>
    public string? BasicAuthUserInfo { get; init; }

    /// <summary>
    /// <c>schema.registry.basic.auth.credentials.source</c>: <c>SASL_INHERIT</c> logs in with the user and password that the
    /// client has for the brokers, unless <see cref="BasicAuthUserInfo"/> is set.
    /// </summary>
    public string BasicAuthCredentialsSource { get; init; } = "USER_INFO";

    /// <summary><c>schema.registry.bearer.auth.token</c>: a token that does not change.</summary>
    public string? BearerAuthToken { get; init; }

    /// <summary>Gives the bearer token for each request, in place of <see cref="BearerAuthToken"/>.</summary>
    /// <remarks>Use it for tokens that expire.</remarks>
    public Func<CancellationToken, ValueTask<string>>? BearerTokenProvider { get; init; }

    /// <summary>
    /// <c>schema.registry.ssl.ca.location</c>: a PEM file with the certificates to trust; null for those of the system and of the client's <c>Tls</c>.
    /// </summary>
    public string? SslCaLocation { get; init; }

    /// <summary><c>schema.registry.ssl.keystore.location</c>: a PKCS #12 file with the client's certificate and key.</summary>
    public string? SslKeystoreLocation { get; init; }

    /// <summary><c>schema.registry.ssl.keystore.password</c>.</summary>
    public string? SslKeystorePassword { get; init; }

    /// <summary><c>schema.registry.request.timeout.ms</c>: how long one request may take.</summary>
    public int RequestTimeoutMs { get; init; } = 10_000;

    /// <summary><c>schema.registry.max.retries</c>: how often to try the URLs again after all have failed.</summary>
    public int MaxRetries { get; init; } = 2;

    /// <summary><c>auto.register.schemas</c>: whether a serializer registers its schema. If not, the subject must have it already.</summary>
    public bool AutoRegisterSchemas { get; init; } = true;

    /// <summary>
    /// <c>use.latest.version</c>: whether a serializer writes with the subject's latest version, which it fetches once, and registers nothing.
    /// </summary>
    /// <remarks>
    /// <para>The version is fetched once for each producer and topic.</para>
    /// <para>
    /// An Avro record is converted to that version, which drops the fields that the version lacks. The version may be a
    /// union of references, for several types in one topic.
    /// </para>
    /// <para>A Protobuf version must have the message, and be able to read the class's file.</para>
    /// <para>With a JSON Schema, each value is validated.</para>
    /// </remarks>
    public bool UseLatestVersion { get; init; }

    /// <summary><c>normalize.schemas</c>: whether the registry ignores orders without meaning when it compares a serializer's schema.</summary>
    public bool NormalizeSchemas { get; init; }

    /// <summary><c>key.subject.name.strategy</c>: how the subject of keys is named.</summary>
    public SubjectNaming KeySubjectNameStrategy { get; init; }

    /// <summary><c>value.subject.name.strategy</c>: how the subject of values is named.</summary>
    public SubjectNaming ValueSubjectNameStrategy { get; init; }

    /// <summary>
    /// <c>schema.id.in.header</c>: whether a serializer puts the schema's GUID into a header instead of its id before the payload. Deserializers read both.
    /// </summary>
    /// <remarks>The header is <c>__key_schema_id</c> or <c>__value_schema_id</c>.</remarks>
    public bool SchemaIdInHeader { get; init; }

    /// <summary>What the client trusts for the brokers; null if it trusts only the system.</summary>
    internal IReadOnlyList<X509Certificate2>? BrokerAuthorities { get; init; }

    /// <summary>Null if the strategy needs the name of a record, and there is none.</summary>
    internal string? SubjectOf(string topic, RecordPart part, string? recordName) =>
        (part == RecordPart.Key ? KeySubjectNameStrategy : ValueSubjectNameStrategy) switch
        {
            SubjectNaming.Topic => topic + (part == RecordPart.Key ? "-key" : "-value"),
            _ when recordName is null => null,
            SubjectNaming.Record => recordName,
            _ => $"{topic}-{recordName}",
        };

    private bool PrintMembers(StringBuilder builder)
    {
        builder.Append("schema.registry.url = ").Append(SecretText.Redact(Url ?? ""));
        return true;
    }
}
