using System.CommandLine;
using System.Net;
using System.Runtime.CompilerServices;
using Barnabas.Broker.Lifecycle;
using Barnabas.Client.Administration;
using Barnabas.Network.Serving;
using Barnabas.Schemas.Remote;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using Barnabas.Tools.Schemas;
using Barnabas.WebConsole;
using Barnabas.WebConsole.Serving;

namespace Barnabas.Cli.Server;

/// <summary><c>barnabas console</c>: serves the web console for any Kafka cluster until it is stopped. Kafka has no such tool.</summary>
internal sealed class ConsoleTool : Tool
{
    /// <summary>Not the port of a broker's own console, which may start later.</summary>
    private const int DefaultPort = 9070;

    private const string ServersKey = "bootstrap.servers";

    internal override string Name => "console";

    internal override string Summary =>
        "Serves the web console for any Kafka cluster on this machine, without running a broker.\n" +
        "It acts with the credentials in --command-config. Press Ctrl-C to quit.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092",
        "--bootstrap-server kafka:9093 --command-config client.properties --schema-registry https://registry:8081",
        "--cluster test=localhost:9092 --cluster production=production.properties --read-only",
    ];

    internal override IEnumerable<Option> Options => [.. Connection.All, Listen, SchemaRegistry, Cluster, ReadOnly];

    private Connection Connection => field ??= new Connection { HasDefaults = true, OnlyReads = static _ => true, Registry = SchemaRegistry };

    private Option<string?> Listen { get; } =
        Flags.Text("--listen", "host:port", $"A port, or an address on loopback (default: 127.0.0.1:{DefaultPort}, or a free port if that is taken).");

    private Option<string?> SchemaRegistry { get; } =
        Flags.Text("--schema-registry", "url", "The cluster's schema registry. Its credentials go into --command-config, such as basic.auth.user.info.");

    private Option<string[]> Cluster { get; } = Flags.Texts(
        "--cluster", "name=source", "One of several clusters: its brokers as host:port, or a file like that of --command-config. Repeat it for each.");

    private Option<bool> ReadOnly { get; } = Flags.Switch("--read-only", "Refuses every change.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        List<HttpRegistry> registries = [];
        try
        {
            var address = AddressOf(run.Get(Listen));
            List<ShownCluster> clusters = [];
            bool holdsCredentials = false;
            foreach (var (name, properties) in run.Has(Cluster) ? NamedClusters(run) : [(null, PropertiesOf(run))])
            {
                bool isMarked = name is null ? Connection.IsReadOnly(run.Parsed) : ProfileStore.TakeReadOnly(properties);
                var cluster = new ShownCluster(name, ClientOf(run, properties)) { IsReadOnly = isMarked || run.Has(ReadOnly) };
                if (RegistryOf(properties, run.Context.Time) is { } registry)
                {
                    registries.Add(registry);
                    cluster = cluster with { Registry = registry.CallAsync };
                }

                clusters.Add(cluster);
                holdsCredentials |= cluster.Client.SecurityProtocol != SecurityProtocol.Plaintext
                    || properties.Any(static pair => pair.Key == RegistrySettings.UrlKey ? pair.Value.Contains('@') : Connection.IsOfRegistry(pair.Key));
            }

            WebFramework.Require("The console", "use an archive of Barnabas, which includes it");
            clusters = await ProbeAsync(clusters, run);
            foreach (var registry in registries)
            {
                await CheckAsync(registry, run);
            }

            await ServeAsync(run, address, clusters, holdsCredentials);
            return 0;
        }
        catch (BrokerStartException e)
        {
            throw new ToolException(e.Message);
        }
        finally
        {
            registries.ForEach(static registry => registry.Dispose());
        }
    }

    private static HttpRegistry? RegistryOf(Dictionary<string, string> properties, TimeProvider time)
    {
        // A page shows a failure at once, and asks again by itself.
        properties = new(properties);
        properties.TryAdd("max.retries", "0");
        return properties.ContainsKey(RegistrySettings.UrlKey) ? ToolRegistry.Connect(properties, null, properties, time) : null;
    }

    /// <summary>One cluster that is down must not keep the operator from the others.</summary>
    private static async Task<List<ShownCluster>> ProbeAsync(List<ShownCluster> clusters, Invocation run)
    {
        if (clusters is [{ Name: null } only])
        {
            await BrokerProbe.RequireAsync(only.Client, "", run.Cancellation);
            return clusters;
        }

        string?[] errors = await Task.WhenAll(clusters.Select(ErrorOfAsync));
        return [.. clusters.Zip(errors, static (cluster, error) => cluster with { Error = error })];

        async Task<string?> ErrorOfAsync(ShownCluster cluster) =>
            await BrokerProbe.FindErrorAsync(cluster.Client, run.Cancellation) is { } reason
                ? $"No broker of cluster {cluster.Name} answers at {cluster.Client.BootstrapServers} ({reason})."
                : null;
    }

    /// <summary>Only warns, because the rest of the console is useful without the registry.</summary>
    private static async Task CheckAsync(HttpRegistry registry, Invocation run)
    {
        if (await registry.CallAsync(new("GET", "/subjects?limit=1"), run.Cancellation) is { Status: not (int)HttpStatusCode.OK } response)
        {
            await run.Context.Error.WriteLineAsync($"WARN Schemas are unavailable for now. {RegistryException.From(response).Message}");
        }
    }

    // It mentions a type that needs ASP.NET Core, so it must not be compiled before that is found.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task<(IAsyncDisposable Console, string Url)> OpenAsync(
        HttpAddress address, List<ShownCluster> clusters, bool needsToken, ToolContext context)
    {
        var console = await StandaloneConsole.StartAsync(address, clusters, needsToken, context.Logging);
        foreach (string warning in console.Warnings)
        {
            await context.Error.WriteLineAsync($"WARN {warning} Its pages keep trying.");
        }

        return (console, console.Url);
    }

    private static async Task ServeAsync(Invocation run, HttpAddress address, List<ShownCluster> clusters, bool needsToken)
    {
        var (console, url) = await OpenAsync(address, clusters, needsToken, run.Context);
        await using (console)
        {
            string line = HttpService.IsAt + url;
            if (run.Results.Form == OutputForm.Json)
            {
                run.Results.Show(new Listing("Console", "Url").Add(url), writer => writer.WriteLine(line));
            }

            // Not a table, which would wrap the token.
            run.Results.Tell(line);
            await run.Out.FlushAsync(run.Cancellation);
            await Task.Delay(Timeout.InfiniteTimeSpan, run.Context.Time, run.Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private HttpAddress AddressOf(string? given)
    {
        var address = HttpAddress.TryParse(given is null ? $"127.0.0.1:{DefaultPort}" : given.All(char.IsAsciiDigit) ? $"127.0.0.1:{given}" : given)
            ?? throw new UsageException($"{Listen.Name} is '{given}'; it is a port or host:port, for example 127.0.0.1:{DefaultPort}.");
        bool isLoopback = address.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || (IPAddress.TryParse(address.Host, out var host) && IPAddress.IsLoopback(host));
        return isLoopback && !address.HasTls
            ? address with { IsDefault = given is null, Source = Listen.Name }
            : throw new UsageException(
                $"{Listen.Name} must be plain HTTP on loopback, such as 127.0.0.1:{address.Port}, because this console has no login and acts as you. " +
                $"From another machine, use a tunnel: ssh -L {address.Port}:127.0.0.1:{address.Port} HOST. A container needs --network host.");
    }

    private Dictionary<string, string> PropertiesOf(Invocation run)
    {
        var properties = Connection.PropertiesOf(run.Parsed);
        if (run.Get(SchemaRegistry) is { } url)
        {
            properties[RegistrySettings.UrlKey] = url;
        }

        if (run.Has(Connection.BootstrapServer) || !properties.ContainsKey(ServersKey))
        {
            properties[ServersKey] = Connection.ServersOf(run.Parsed);
        }

        return properties;
    }

    private List<(string? Name, Dictionary<string, string> Properties)> NamedClusters(Invocation run)
    {
        // Shared flags would send one cluster's credentials to another.
        if (Connection.All.Append(SchemaRegistry).FirstOrDefault(run.Has) is { } other)
        {
            throw new UsageException($"{other.Name} cannot be combined with {Cluster.Name}. Put each cluster's settings into its own file.");
        }

        List<(string? Name, Dictionary<string, string> Properties)> clusters = [];
        foreach (string given in run.Parsed.GetValue(Cluster)!)
        {
            if (given.Split('=', 2) is not [[_, ..] name, [_, ..] source]
                || !name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_')
                || clusters.Exists(cluster => cluster.Name == name))
            {
                throw new UsageException(
                    $"{Cluster.Name} is '{given}'; write name=host:port or name=file, with a unique name of letters, digits, - and _.");
            }

            var properties = source.Split(':') is [_, .., var port] && ushort.TryParse(port, out _)
                ? new Dictionary<string, string> { [ServersKey] = source }
                : ClientSettings.Load(Cluster.Name, source);
            if (!properties.ContainsKey(ServersKey))
            {
                throw new UsageException($"{source} has no {ServersKey}. Add the brokers of cluster {name} there.");
            }

            clusters.Add((name, properties));
        }

        return clusters;
    }

    private static AdminOptions ClientOf(Invocation run, Dictionary<string, string> properties)
    {
        var own = properties.Where(static pair => !Connection.IsOfRegistry(pair.Key) && pair.Key != "bootstrap.controllers").ToDictionary();

        // As in a node's console, a page does not wait a minute for a broker.
        own.TryAdd("client.id", "barnabas-console");
        if (!own.ContainsKey("request.timeout.ms") && own.TryAdd("default.api.timeout.ms", "15000"))
        {
            own["request.timeout.ms"] = "15000";
        }

        return AdminOptions.FromProperties(own, run.Context.Logging) with { Time = run.Context.Time };
    }
}
