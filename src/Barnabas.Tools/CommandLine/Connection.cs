using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Configuration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Sharing;
using Barnabas.Tools.Running;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Tools.CommandLine;

/// <summary>The flags that tell a tool how to connect to its cluster. Immutable.</summary>
internal sealed class Connection
{
    private const string ServersKey = "bootstrap.servers";
    private const string ControllersKey = "bootstrap.controllers";

    public Option<string?> BootstrapServer { get; init; } = Flags.Text("--bootstrap-server", "host:port", "The brokers to connect to, separated by commas.");

    public Option<string?> CommandConfig { get; init; } = Flags.Text("--command-config", "file", "A file of Kafka client properties, for example request.timeout.ms=5000.");

    public IEnumerable<Option> All => [BootstrapServer, CommandConfig];

    /// <summary>The flags of a tool that can also connect to controllers.</summary>
    public IEnumerable<Option> WithControllers => [.. All, BootstrapController];

    public Option<string?> BootstrapController { get; private init; } = Flags.Text("--bootstrap-controller", "host:port", "The controllers to connect to, instead of --bootstrap-server (KIP-919).");

    /// <summary>The same cluster, with the properties file of another flag.</summary>
    public Connection WithCommandConfig(Option<string?> flag) => new() { BootstrapServer = BootstrapServer, BootstrapController = BootstrapController, CommandConfig = flag };

    /// <summary>Whether the tool connects to controllers instead of brokers.</summary>
    public bool AsksControllers(ParseResult parsed) => parsed.Has(BootstrapController);

    /// <summary>The addresses of the brokers.</summary>
    /// <exception cref="UsageException">No address was given.</exception>
    public string ServersOf(ParseResult parsed) => parsed.GetValue(BootstrapServer) is { Length: > 0 } servers
        ? servers
        : throw new UsageException("--bootstrap-server is missing: it names a broker as host:port, for example --bootstrap-server localhost:9092.");

    /// <summary>The properties in the given file.</summary>
    public Dictionary<string, string> PropertiesOf(ParseResult parsed) =>
        parsed.GetValue(CommandConfig) is { } file ? PropertiesText.Load(CommandConfig.Name, file) : new(StringComparer.Ordinal);

    /// <summary>
    /// Opens an admin client once a broker or controller has responded. Set <paramref name="isNodeFile"/> if the properties file belongs to a node, so that
    /// keys unknown to clients are not treated as mistakes.
    /// </summary>
    /// <exception cref="ToolException">No broker or controller responds.</exception>
    public async Task<AdminClient> OpenAdminAsync(ParseResult parsed, ToolContext context, CancellationToken cancellation, bool isNodeFile = false) =>
        new(await AdminOptionsAsync(parsed, context, cancellation, isNodeFile).ConfigureAwait(false));

    /// <summary>The options with which <see cref="OpenAdminAsync"/> opens its client.</summary>
    public Task<AdminOptions> AdminOptionsAsync(ParseResult parsed, ToolContext context, CancellationToken cancellation, bool isNodeFile = false)
    {
        var properties = PropertiesOf(parsed);
        if (isNodeFile)
        {
            // A node's TLS and SASL keys configure its listeners, so they do not show that the tool is meant to use them.
            properties = properties.Where(static pair => pair.Key.Split('.')[0] is not ("ssl" or "sasl") || ClientKeys.Find(ClientKind.Admin, pair.Key) is not null).ToDictionary();
            properties.TryAdd("security.protocol", "PLAINTEXT");
        }

        Name(properties, parsed);
        var options = AdminOptions.FromProperties(properties, isNodeFile ? NullLoggerFactory.Instance : context.Logging) with { Logging = context.Logging };
        return CheckedAsync(options, options.BootstrapControllers, context, cancellation);
    }

    public Task<ProducerOptions> ProducerOptionsAsync(Dictionary<string, string> properties, ParseResult parsed, ToolContext context, CancellationToken cancellation) =>
        CheckedAsync(ProducerOptions.FromProperties(WithServers(properties, parsed), context.Logging), context, cancellation);

    /// <summary>Options of a tool's consumer. Like Apache's tools, and unlike our client, it lets the broker create a topic that does not exist.</summary>
    public Task<ConsumerOptions> ConsumerOptionsAsync(Dictionary<string, string> properties, ParseResult parsed, ToolContext context, CancellationToken cancellation)
    {
        properties.TryAdd("allow.auto.create.topics", "true");
        return CheckedAsync(ConsumerOptions.FromProperties(WithServers(properties, parsed), context.Logging), context, cancellation);
    }

    public Task<ShareConsumerOptions> ShareConsumerOptionsAsync(
        Dictionary<string, string> properties, ParseResult parsed, ToolContext context, CancellationToken cancellation)
    {
        properties.TryAdd("allow.auto.create.topics", "true");
        return CheckedAsync(ShareConsumerOptions.FromProperties(WithServers(properties, parsed), context.Logging), context, cancellation);
    }

    private static Task<T> CheckedAsync<T>(T options, ToolContext context, CancellationToken cancellation)
        where T : Client.ClientOptions => CheckedAsync(options, "", context, cancellation);

    private static async Task<T> CheckedAsync<T>(T options, string controllers, ToolContext context, CancellationToken cancellation)
        where T : Client.ClientOptions
    {
        options = options with { Time = context.Time };
        await BrokerProbe.RequireAsync(options, controllers, cancellation).ConfigureAwait(false);
        return options;
    }

    /// <summary>Adds the addresses to the properties of an admin client. Flags take precedence over the file.</summary>
    private void Name(Dictionary<string, string> properties, ParseResult parsed)
    {
        if (!AsksControllers(parsed))
        {
            properties.Remove(ControllersKey);
            _ = WithServers(properties, parsed);
            return;
        }

        if (parsed.Has(BootstrapServer))
        {
            throw new UsageException("--bootstrap-server and --bootstrap-controller cannot be used together: one names brokers, the other controllers.");
        }

        properties.Remove(ServersKey);
        properties[ControllersKey] = parsed.GetValue(BootstrapController)!;
    }

    private Dictionary<string, string> WithServers(Dictionary<string, string> properties, ParseResult parsed)
    {
        if (parsed.GetValue(BootstrapServer) is not null || !properties.ContainsKey(ServersKey))
        {
            properties[ServersKey] = ServersOf(parsed);
        }

        return properties;
    }
}
