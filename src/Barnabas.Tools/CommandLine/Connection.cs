using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Configuration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Serialization;
using Barnabas.Client.Sharing;
using Barnabas.Schemas.Remote;
using Barnabas.Tools.Running;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Tools.CommandLine;

/// <summary>The flags that tell a tool how to connect to its cluster. Created for one run.</summary>
internal sealed class Connection
{
    public const string ServersKey = "bootstrap.servers";
    public const string DefaultServers = "localhost:9092";

    private const string ServersVariable = "BARNABAS_BOOTSTRAP_SERVER";
    private const string ProfileVariable = "BARNABAS_PROFILE";
    private const string ControllersKey = "bootstrap.controllers";

    private static readonly string[] RegistryPrefixes = ["schema.registry.", "basic.auth.", "bearer.auth."];

    private Choice? _choice;
    private bool _hasNamedProfile;

    /// <summary>The addresses at which a node has responded in this run, so that a second client needs no second check.</summary>
    private string? _responding;

    public Option<string?> BootstrapServer { get; init; } = Flags.Text("--bootstrap-server", "host:port", "The brokers to connect to, separated by commas.");

    public Option<string?> CommandConfig { get; init; } = Flags.Text("--command-config", "file", "A file of Kafka client properties, for example request.timeout.ms=5000.");

    public ProfileFlag Profile { get; private init; } = new();

    /// <summary>
    /// Whether the environment, the current profile or this machine stand in for the flags. Kafka's tools have no defaults, so
    /// that an old script never reaches another cluster.
    /// </summary>
    public bool HasDefaults { get; init; }

    /// <summary>The address in a node's file that the command was given, if any. It is used if nothing else names a cluster.</summary>
    public Func<string?> NodeServers { get; init; } = static () => null;

    /// <summary>The client id of the admin client, whatever the properties say; null to follow them.</summary>
    public string? ClientId { get; init; }

    /// <summary>How long a command without defaults waits for a <see cref="LateBroker"/>; null for the client's timeout.</summary>
    public Func<ParseResult, long?> WaitMs { get; init; } = static _ => null;

    /// <summary>Whether the command may use a read-only profile. In Kafka's tools, these two actions exclude all others.</summary>
    public Func<ParseResult, bool> OnlyReads { get; init; } =
        static parsed => parsed.CommandResult.Command.Name.Split('-')[0] is "list" or "describe"
            || parsed.CommandResult.Command.Options.Any(flag => flag.Name is "--list" or "--describe" && parsed.Has(flag));

    /// <summary>The tool's flag for a schema registry. Another registry than the profile's does not get its credentials.</summary>
    public Option<string?>? Registry { get; init; }

    /// <summary>Whether the command names the cluster with its result. Other changes name their profile as they connect.</summary>
    public bool ReportsResult { get; init; }

    public IEnumerable<Option> All => [BootstrapServer, CommandConfig, Profile];

    /// <summary>The flags of a tool that can also connect to controllers.</summary>
    public IEnumerable<Option> WithControllers => [.. All, BootstrapController];

    public Option<string?> BootstrapController { get; private init; } = Flags.Text("--bootstrap-controller", "host:port", "The controllers to connect to, instead of --bootstrap-server (KIP-919).");

    /// <summary>For a command of our own that changes nothing.</summary>
    public static Connection ForReading() => new() { HasDefaults = true, OnlyReads = static _ => true };

    /// <summary>For a command of our own that may change the cluster.</summary>
    public static Connection ForChanging() => new() { HasDefaults = true };

    /// <summary>For a change that ends with <see cref="Invocation.Report"/>.</summary>
    public static Connection ForReporting() => new() { HasDefaults = true, ReportsResult = true };

    /// <summary>Whether the URLs include one that the saved settings do not name.</summary>
    public static bool IsOtherRegistry(string? url, IReadOnlyDictionary<string, string> saved) =>
        url is not null && UrlsOf(url).Except(UrlsOf(saved.GetValueOrDefault(RegistrySettings.UrlKey, url))).Any();

    public static bool IsOfRegistry(string key) => RegistryPrefixes.Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>A profile serves all kinds of clients, so the keys of the others deserve no warning.</summary>
    public static Dictionary<string, string> KeysOf(ClientKind kind, Dictionary<string, string> properties) => properties
        .Where(static pair => !ClusterLogin.IsInherited(pair))
        .Where(pair => ClientKeys.Knows(kind, pair.Key) || !(ClientKeys.Knows(ClientKind.Producer, pair.Key) || ClientKeys.Knows(ClientKind.Consumer, pair.Key)))
        .ToDictionary();

    /// <summary>The same cluster, with the properties file of another flag.</summary>
    public Connection WithCommandConfig(Option<string?> flag) =>
        new() { BootstrapServer = BootstrapServer, BootstrapController = BootstrapController, Profile = Profile, CommandConfig = flag };

    /// <summary>The same flags, for a command of our own within one of Kafka's tools that changes nothing.</summary>
    public Connection WithDefaults() => new()
    {
        BootstrapServer = BootstrapServer,
        CommandConfig = CommandConfig,
        Profile = Profile,
        HasDefaults = true,
        OnlyReads = static _ => true,
    };

    /// <summary>Whether the tool connects to controllers instead of brokers.</summary>
    public bool AsksControllers(ParseResult parsed) => parsed.Has(BootstrapController);

    /// <summary>The addresses of the brokers.</summary>
    /// <exception cref="UsageException">No address was given.</exception>
    public string ServersOf(ParseResult parsed) => (parsed.GetValue(BootstrapServer) ?? ChoiceOf(parsed).Servers) is { Length: > 0 } servers
        ? servers
        : throw new UsageException(
            "--bootstrap-server is missing: it names a broker as host:port, for example --bootstrap-server localhost:9092. "
            + "Kafka's tools do not use the current profile, but accept --profile NAME.");

    /// <summary>The properties of the profile, overridden by those in the given file.</summary>
    public Dictionary<string, string> PropertiesOf(ParseResult parsed) => new(ChoiceOf(parsed).Properties, StringComparer.Ordinal);

    /// <summary>For a tool that also takes the file by a deprecated flag.</summary>
    public Dictionary<string, string> PropertiesOf(ParseResult parsed, Option<string?> deprecated) =>
        (parsed.Has(deprecated) ? WithCommandConfig(deprecated) : this).PropertiesOf(parsed);

    /// <summary>The client's settings for a registry, unless a formatter or reader names another one than the profile.</summary>
    public SchemaRegistryOptions RegistryFor(ParseResult parsed, Dictionary<string, string> format, SchemaRegistryOptions ofClient) =>
        parsed.Has(Profile) && IsOtherRegistry(format.GetValueOrDefault(RegistrySettings.UrlKey), PropertiesOf(parsed))
            ? new SchemaRegistryOptions()
            : ofClient;

    public bool IsReadOnly(ParseResult parsed) => ChoiceOf(parsed).IsReadOnly;

    /// <summary>The cluster as messages name it.</summary>
    public string NameOf(ParseResult parsed) => ChoiceOf(parsed).Profile is { } name ? $"{name} ({ServersOf(parsed)})" : ServersOf(parsed);

    /// <summary>
    /// Opens an admin client once a broker or controller has responded. Set <paramref name="isNodeFile"/> if the properties file belongs to a node, so that
    /// keys unknown to clients are not treated as mistakes.
    /// </summary>
    /// <exception cref="ToolException">No broker or controller responds.</exception>
    public Task<AdminClient> OpenAdminAsync(ParseResult parsed, ToolContext context, CancellationToken cancellation, bool isNodeFile = false) =>
        OpenAsync(parsed, context, static options => new AdminClient(options), static admin => admin.Cluster.BeginBootstrap(), isNodeFile, cancellation);

    /// <summary>Like <see cref="OpenAdminAsync"/>, for any client that takes an admin client's options.</summary>
    public async Task<T> OpenAsync<T>(
        ParseResult parsed, ToolContext context, Func<AdminOptions, T> create, Action<T> beginConnecting, bool isNodeFile, CancellationToken cancellation)
        where T : IAsyncDisposable
    {
        AdminOptions options = UncheckedAdminOptions(parsed, context, isNodeFile) with { Time = context.Time };
        if (!HasDefaults || options.SecurityProtocol != Network.Serving.SecurityProtocol.Plaintext)
        {
            return create(await CheckedAsync(options, options.BootstrapControllers, parsed, context, cancellation).ConfigureAwait(false));
        }

        // The client connects during the check, which saves two round trips. With a login or TLS, a refusal would be logged twice.
        T client = create(options with { AsksAllBrokers = OnlyReads(parsed) });
        try
        {
            beginConnecting(client);
            await CheckedAsync(options, options.BootstrapControllers, parsed, context, cancellation).ConfigureAwait(false);
            return client;
        }
        catch
        {
            await client.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>The options with which <see cref="OpenAdminAsync"/> opens its client.</summary>
    public Task<AdminOptions> AdminOptionsAsync(ParseResult parsed, ToolContext context, CancellationToken cancellation, bool isNodeFile = false)
    {
        AdminOptions options = UncheckedAdminOptions(parsed, context, isNodeFile);
        return CheckedAsync(options, options.BootstrapControllers, parsed, context, cancellation);
    }

    private AdminOptions UncheckedAdminOptions(ParseResult parsed, ToolContext context, bool isNodeFile)
    {
        var properties = PropertiesOf(parsed);
        if (isNodeFile)
        {
            // A node's TLS and SASL keys configure its listeners, so they do not show that the tool is meant to use them.
            properties = properties.Where(static pair => pair.Key.Split('.')[0] is not ("ssl" or "sasl") || ClientKeys.Find(ClientKind.Admin, pair.Key) is not null).ToDictionary();
            properties.TryAdd("security.protocol", "PLAINTEXT");
        }

        if (HasDefaults)
        {
            properties["client.id"] = ClientId ?? properties.GetValueOrDefault("client.id", "barnabas");
        }

        Name(properties, parsed);
        return AdminOptions.FromProperties(KeysOf(ClientKind.Admin, properties, parsed), isNodeFile ? NullLoggerFactory.Instance : context.Logging) with { Logging = context.Logging };
    }

    public Task<ProducerOptions> ProducerOptionsAsync(Dictionary<string, string> properties, ParseResult parsed, ToolContext context, CancellationToken cancellation) =>
        CheckedAsync(ProducerOptions.FromProperties(KeysOf(ClientKind.Producer, WithServers(properties, parsed), parsed), context.Logging), "", parsed, context, cancellation);

    /// <summary>
    /// Options of a tool's consumer. Like Apache's tools, and unlike our client, it lets the broker create a topic that does not exist,
    /// and reads uncommitted records.
    /// </summary>
    public Task<ConsumerOptions> ConsumerOptionsAsync(Dictionary<string, string> properties, ParseResult parsed, ToolContext context, CancellationToken cancellation)
    {
        properties.TryAdd("allow.auto.create.topics", "true");
        var given = KeysOf(ClientKind.Consumer, WithServers(properties, parsed), parsed);
        var options = ConsumerOptions.FromProperties([new("isolation.level", "read_uncommitted"), .. given], context.Logging);

        // No tool stores offsets itself, so an application's file would otherwise make it commit nothing.
        return CheckedAsync(options with { EnableAutoOffsetStore = true }, "", parsed, context, cancellation);
    }

    public Task<ShareConsumerOptions> ShareConsumerOptionsAsync(
        Dictionary<string, string> properties, ParseResult parsed, ToolContext context, CancellationToken cancellation)
    {
        properties.TryAdd("allow.auto.create.topics", "true");
        return CheckedAsync(ShareConsumerOptions.FromProperties(WithoutToolKeys(ClientKind.Consumer, WithServers(properties, parsed)), context.Logging), "", parsed, context, cancellation);
    }

    private static IEnumerable<string> UrlsOf(string list) => list.Split(',').Select(static url => url.Trim().TrimEnd('/'));

    /// <summary>Leaves out the registry's keys that only the tools read, about which the client would warn.</summary>
    private static Dictionary<string, string> WithoutToolKeys(ClientKind kind, Dictionary<string, string> properties) =>
        properties.Where(pair => !(kind == ClientKind.Admin ? IsOfRegistry(pair.Key) : ClusterLogin.IsInherited(pair))).ToDictionary();

    private async Task<T> CheckedAsync<T>(T options, string controllers, ParseResult parsed, ToolContext context, CancellationToken cancellation)
        where T : Client.ClientOptions
    {
        options = options with { Time = context.Time };
        bool waits = !HasDefaults && !context.IsTerminal && !context.IsInputTerminal;
        long waitMs = waits ? WaitMs(parsed) ?? LateBroker.TimeoutMsOf(options) : 0;
        string addresses = controllers + options.BootstrapServers;
        if (!HasDefaults || addresses != _responding)
        {
            await LateBroker.AwaitAsync(ProbeAsync, waitMs, context, cancellation).ConfigureAwait(false);
            _responding = addresses;
        }

        if (_choice?.Profile is not null && HasDefaults && !ReportsResult && !_hasNamedProfile && !OnlyReads(parsed))
        {
            _hasNamedProfile = true;
            context.Error.WriteLine($"Using the profile {NameOf(parsed)}.");
        }

        return options;

        async Task ProbeAsync()
        {
            if (_choice?.Profile is not { } profile)
            {
                await BrokerProbe.RequireAsync(options, controllers, cancellation).ConfigureAwait(false);
            }
            else if (await BrokerProbe.FindErrorAsync(options, cancellation).ConfigureAwait(false) is { } reason)
            {
                throw new ToolException($"No broker answers at {options.BootstrapServers} ({reason}), the address of the profile {profile}. "
                    + "Choose another cluster with --profile, or return to localhost with 'barnabas profile unset'.");
            }
        }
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
        if (parsed.GetValue(BootstrapServer) is not null || ChoiceOf(parsed).Profile is not null || !properties.ContainsKey(ServersKey))
        {
            properties[ServersKey] = ServersOf(parsed);
        }

        return properties;
    }

    private Dictionary<string, string> KeysOf(ClientKind kind, Dictionary<string, string> properties, ParseResult parsed) =>
        HasDefaults || parsed.Has(Profile) ? KeysOf(kind, properties) : WithoutToolKeys(kind, properties);

    /// <summary>Chosen once, so that a command stays with its cluster if the current profile changes.</summary>
    private Choice ChoiceOf(ParseResult parsed) => _choice ??= Choose(parsed);

    private Choice Choose(ParseResult parsed)
    {
        var file = parsed.GetValue(CommandConfig) is { } path ? ClientSettings.Load(CommandConfig.Name, path) : [];
        var store = new ProfileStore(Profile.Variables);
        string? name = ProfileOf(parsed, store, hasAddress: parsed.Has(BootstrapServer) || AsksControllers(parsed) || file.ContainsKey(ServersKey));
        var properties = name is null ? [] : store.Load(name);
        bool isReadOnly = ProfileStore.TakeReadOnly(properties) | ProfileStore.TakeReadOnly(file);
        if (isReadOnly && !OnlyReads(parsed))
        {
            throw new ToolException($"The profile {name ?? parsed.GetValue(CommandConfig)} is read-only, and this command can change the cluster.");
        }

        // Whoever has forgotten the address would send this login, and the command, to the wrong cluster.
        if (name is not null && !parsed.Has(Profile) && file.Keys.Any(ClientSettings.IsOfSecurity))
        {
            throw new UsageException(
                $"{CommandConfig.Name} has security settings but names no cluster: add {BootstrapServer.Name}, or {Profile.Name} {name}.");
        }

        string? registry = (Registry is null ? null : parsed.GetValue(Registry)) ?? file.GetValueOrDefault(RegistrySettings.UrlKey);
        if (IsOtherRegistry(registry, properties))
        {
            properties = properties.Where(static pair => !IsOfRegistry(pair.Key)).ToDictionary();
        }

        foreach (var (key, value) in file)
        {
            properties[key] = value;
        }

        string? servers = properties.GetValueOrDefault(ServersKey);
        if (name is null)
        {
            servers = HasDefaults ? servers ?? Profile.Variables(ServersVariable) ?? NodeServers() ?? DefaultServers : null;
            return new Choice(null, servers, properties, isReadOnly);
        }

        return new Choice(name, servers ?? throw new ToolException($"The profile {name} has no {ServersKey}: add it again."), properties, isReadOnly);
    }

    /// <summary>An address that is given directly never gets a profile's credentials.</summary>
    private string? ProfileOf(ParseResult parsed, ProfileStore store, bool hasAddress)
    {
        if (parsed.GetValue(Profile) is { } given)
        {
            return hasAddress ? throw new UsageException($"{Profile.Name} and an address both name a cluster: leave one out.") : given;
        }

        if (hasAddress || !HasDefaults)
        {
            return null;
        }

        return (Profile.Variables(ServersVariable), Profile.Variables(ProfileVariable)) switch
        {
            (null, var name) => name ?? store.Current,
            (_, null) => null,
            _ => throw new ToolException($"{ServersVariable} and {ProfileVariable} both name a cluster: unset one."),
        };
    }

    private sealed record Choice(string? Profile, string? Servers, Dictionary<string, string> Properties, bool IsReadOnly);
}
