using Barnabas.Client.Administration;
using Barnabas.Client.Configuration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Sharing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Client.Hosting.Registration;

/// <summary>Creates client options from what the application already has: its configuration, logging and time provider. Stateless.</summary>
internal static class ClientDefaults
{
    public static ProducerOptions Producer(IServiceProvider services, IConfiguration? section, object? serviceKey = null) =>
        WithTime(ProducerOptions.FromProperties(Properties(ClientKind.Producer, services, section, serviceKey), Logging(services)), services);

    public static ConsumerOptions Consumer(IServiceProvider services, IConfiguration? section, object? serviceKey = null) =>
        WithTime(ConsumerOptions.FromProperties(Properties(ClientKind.Consumer, services, section, serviceKey), Logging(services)), services);

    /// <summary>
    /// Options of a hosted consumer. The host commits its offsets once records are processed, so <c>enable.auto.commit</c> is off, whatever the application's
    /// configuration says.
    /// </summary>
    public static ConsumerOptions HostedConsumer(IServiceProvider services, IConfiguration? section) =>
        WithTime(ConsumerOptions.FromProperties([.. Properties(ClientKind.Consumer, services, section), new("enable.auto.commit", "false")], Logging(services)), services);

    public static ShareConsumerOptions ShareConsumer(IServiceProvider services, IConfiguration? section)
    {
        // The application's defaults may have keys for its ordinary consumers, such as session.timeout.ms. Only the service's own are worth a warning.
        var own = KafkaProperties.Of(ClientKind.Consumer, [], section);
        var properties = Properties(ClientKind.Consumer, services, section)
            .Where(pair => !IsOfShareGroup(pair.Key) && (own.Contains(pair) || !ShareConsumerTable.IsOnlyForOthers(pair.Key)));
        return WithTime(ShareConsumerOptions.FromProperties(properties, Logging(services)), services);
    }

    /// <summary>The consumer keys that a queue has to take from its group, under the group's names.</summary>
    public static Dictionary<string, string> ShareGroup(IServiceProvider services, IConfiguration? section)
    {
        Dictionary<string, string> settings = [];
        foreach (var (key, value) in Properties(ClientKind.Consumer, services, section).Where(static pair => IsOfShareGroup(pair.Key)))
        {
            settings[$"share.{KeyNames.Find(ClientKind.Consumer, key)}"] = Spelling.Plain(value.Trim()) switch
            {
                "earliest" or "smallest" or "beginning" => "earliest",
                "latest" or "largest" or "end" => "latest",
                "readcommitted" => "read_committed",
                "readuncommitted" => "read_uncommitted",
                _ => value,
            };
        }

        return settings;
    }

    public static AdminOptions Admin(IServiceProvider services, IConfiguration? section, object? serviceKey = null) =>
        WithTime(AdminOptions.FromProperties(Properties(ClientKind.Admin, services, section, serviceKey), Logging(services)), services);

    /// <summary>The connection string comes first, so that any <c>bootstrap.servers</c> in a section overrides it. It must not join <c>bootstrap.controllers</c>.</summary>
    private static List<KeyValuePair<string, string>> Properties(ClientKind client, IServiceProvider services, IConfiguration? section, object? serviceKey = null)
    {
        var properties = KafkaProperties.Of(client, services.GetServices<SharedProperties>(), section);
        var configuration = services.GetService<IConfiguration>();
        string? name = serviceKey as string ?? (section as IConfigurationSection)?.Key;
        if (client != ClientKind.Admin && ConnectionStrings.FindRegistry(configuration, name) is { } registry)
        {
            properties.Insert(0, new("schema.registry.url", registry));
        }

        if (ConnectionStrings.Find(configuration, name) is { } servers
            && !properties.Exists(static pair => pair.Key.EndsWith("controllers", StringComparison.OrdinalIgnoreCase)))
        {
            properties.Insert(0, new("bootstrap.servers", servers));
        }

        return properties;
    }

    private static bool IsOfShareGroup(string key) => KeyNames.Find(ClientKind.Consumer, key) is "auto.offset.reset" or "isolation.level";

    private static ILoggerFactory Logging(IServiceProvider services) => services.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance;

    private static TOptions WithTime<TOptions>(TOptions options, IServiceProvider services)
        where TOptions : ClientOptions
    {
        if (services.GetService<TimeProvider>() is not { } time)
        {
            return options;
        }

        Func<TimerCallback, object?, TimeSpan, TimeSpan, ITimer> createTimer = time.CreateTimer;
        if (time != TimeProvider.System && createTimer.Method.DeclaringType != typeof(TimeProvider))
        {
            time = new UnstoppableTime(time, TimeProvider.System);
        }

        return (TOptions)((ClientOptions)options with { Time = time });
    }
}
