using System.Globalization;
using Barnabas.Client.Configuration.Definitions;
using Barnabas.Client.Configuration.Security;
using Barnabas.Client.Errors;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Configuration;

/// <summary>Binds the keys that correspond to properties of <see cref="SchemaRegistryOptions"/>. Stateless.</summary>
internal static class SchemaRegistryBindings
{
    private const string Prefix = SchemaRegistryKeys.Prefix;

    private static readonly Binding[] Connection =
    [
        new(Prefix + "url", static options => options.Url, static (options, text) => options with { Url = text }),
        new(Prefix + "basic.auth.user.info", static options => options.BasicAuthUserInfo, static (options, text) => options with { BasicAuthUserInfo = text }),
        new(Prefix + "basic.auth.credentials.source", static options => options.BasicAuthCredentialsSource, static (options, text) =>
            options with { BasicAuthCredentialsSource = text }),
        new(Prefix + "bearer.auth.token", static options => options.BearerAuthToken, static (options, text) => options with { BearerAuthToken = text }),
        new(Prefix + "ssl.ca.location", static options => options.SslCaLocation, static (options, text) => options with { SslCaLocation = text }),
        new(Prefix + "ssl.keystore.location", static options => options.SslKeystoreLocation, static (options, text) =>
            options with { SslKeystoreLocation = text }),
        new(Prefix + "ssl.keystore.password", static options => options.SslKeystorePassword, static (options, text) =>
            options with { SslKeystorePassword = text }),
        Number(Prefix + "request.timeout.ms", static options => options.RequestTimeoutMs, static (options, value) => options with { RequestTimeoutMs = value }),
        Number(Prefix + "max.retries", static options => options.MaxRetries, static (options, value) => options with { MaxRetries = value }),
    ];

    private static readonly Binding[] Writing =
    [
        Flag("auto.register.schemas", static options => options.AutoRegisterSchemas, static (options, value) => options with { AutoRegisterSchemas = value }),
        Flag("use.latest.version", static options => options.UseLatestVersion, static (options, value) => options with { UseLatestVersion = value }),
        Flag("normalize.schemas", static options => options.NormalizeSchemas, static (options, value) => options with { NormalizeSchemas = value }),
        Flag("schema.id.in.header", static options => options.SchemaIdInHeader, static (options, value) => options with { SchemaIdInHeader = value }),
        Naming("key", static options => options.KeySubjectNameStrategy, static (options, value) => options with { KeySubjectNameStrategy = value }),
        Naming("value", static options => options.ValueSubjectNameStrategy, static (options, value) => options with { ValueSubjectNameStrategy = value }),
    ];

    public static IEnumerable<OptionBinding<TOptions>> Of<TOptions>(
        ClientKind client, Func<TOptions, SchemaRegistryOptions> get, Func<TOptions, SchemaRegistryOptions, TOptions> set)
        where TOptions : ClientOptions =>
        Array.ConvertAll(
            client == ClientKind.Producer ? [.. Connection, .. Writing] : Connection,
            binding => new OptionBinding<TOptions>(
                binding.Key, options => binding.Get(get(options)), (options, text) => set(options, binding.Set(get(options), text))));

    /// <summary>The value of a key that concerns the connection; null if it is not set.</summary>
    public static string? ConnectionSetting(SchemaRegistryOptions options, string key) => Array.Find(Connection, binding => binding.Key == key)?.Get(options);

    /// <summary>Gives a client's registry to a serializer or deserializer that uses one.</summary>
    public static T? Connect<T>(T? configured, SchemaRegistryOptions registry, ClientOptions client)
        where T : class => configured is IRegistryUser ? IRegistryUser.Bind(configured, Inherit(registry, client), client.Time) : configured;

    /// <summary>Adds what the registry's client takes from the connection to the brokers: the authorities and, if asked for, the login.</summary>
    /// <exception cref="ClientConfigurationException">The client's settings of TLS or SASL cannot be used.</exception>
    public static SchemaRegistryOptions Inherit(SchemaRegistryOptions options, ClientOptions client)
    {
        if (options.BasicAuthUserInfo is null && Spelling.AreSame(options.BasicAuthCredentialsSource, "SASL_INHERIT")
            && ClientLogin.Of(client)?.Settings.Jaas is { } login && login["username"] is { } user)
        {
            options = options with { BasicAuthUserInfo = $"{user}:{login["password"]}" };
        }

        return options with { BrokerAuthorities = ClientTls.AuthoritiesOf(client) };
    }

    /// <summary>The keys that say how to write, for <see cref="ReadWriting"/>.</summary>
    public static Dictionary<string, string> WritingOf(SchemaRegistryOptions options) =>
        Writing.ToDictionary(static binding => binding.Key, binding => binding.Get(options)!);

    /// <summary>Changes the options by the keys that say how to write, and ignores all others.</summary>
    /// <exception cref="ClientConfigurationException">A value is not accepted.</exception>
    public static SchemaRegistryOptions ReadWriting(SchemaRegistryOptions options, IReadOnlyDictionary<string, string> properties)
    {
        foreach (Binding binding in Writing)
        {
            if (properties.GetValueOrDefault(binding.Key)?.Trim() is { } text)
            {
                ClientKeys.Find(ClientKind.Producer, binding.Key)!.Check(text);
                options = binding.Set(options, text);
            }
        }

        return options;
    }

    private static Binding Number(string key, Func<SchemaRegistryOptions, int> get, Func<SchemaRegistryOptions, int, SchemaRegistryOptions> set) =>
        new(key, options => get(options).ToString(CultureInfo.InvariantCulture), (options, text) =>
            set(options, int.Parse(text, CultureInfo.InvariantCulture)));

    private static Binding Flag(string key, Func<SchemaRegistryOptions, bool> get, Func<SchemaRegistryOptions, bool, SchemaRegistryOptions> set) =>
        new(key, options => get(options) ? "true" : "false", (options, text) => set(options, bool.Parse(text)));

    /// <summary>Takes the name of the Java class with or without its package, or the name in .NET.</summary>
    private static Binding Naming(
        string part, Func<SchemaRegistryOptions, SubjectNaming> get, Func<SchemaRegistryOptions, SubjectNaming, SchemaRegistryOptions> set)
    {
        string key = part + ".subject.name.strategy";
        return new(key, options => $"{get(options)}NameStrategy", (options, text) => set(options, Spelling.Plain(text[(text.LastIndexOf('.') + 1)..]) switch
        {
            "topic" or "topicnamestrategy" => SubjectNaming.Topic,
            "record" or "recordnamestrategy" => SubjectNaming.Record,
            "topicrecord" or "topicrecordnamestrategy" => SubjectNaming.TopicRecord,
            _ => throw ClientKeys.Find(ClientKind.Producer, key)!.Refuse(text, "one of: TopicNameStrategy, RecordNameStrategy, TopicRecordNameStrategy"),
        }));
    }

    private sealed record Binding(string Key, Func<SchemaRegistryOptions, string?> Get, Func<SchemaRegistryOptions, string, SchemaRegistryOptions> Set);
}
