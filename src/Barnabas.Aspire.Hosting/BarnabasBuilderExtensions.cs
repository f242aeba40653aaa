using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Aspire.Hosting.ApplicationModel;
using Barnabas.Aspire.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Aspire.Hosting;

/// <summary>Adds Barnabas to an Aspire application.</summary>
public static class BarnabasBuilderExtensions
{
    private const string Listeners = "listeners", AdvertisedListeners = "advertised.listeners", HttpListener = "barnabas.http.listener";

    /// <summary>
    /// Adds a single broker with its web console, which runs as a process and listens only on this machine. It is healthy once it serves clients. Its data is
    /// deleted when the AppHost stops, unless <see cref="WithSetting"/> sets <c>log.dirs</c>. It is for development and tests, and is not published.
    /// </summary>
    /// <param name="builder">The application.</param>
    /// <param name="name">The name of the resource, and of its connection string.</param>
    /// <param name="port">The port for Kafka clients; a free one if null.</param>
    /// <param name="consolePort">The port of the console and the schema registry; a free one if null.</param>
    public static IResourceBuilder<BarnabasResource> AddBarnabas(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null, int? consolePort = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);

        // Both stay bound until the end, so that they get different ports.
        using Socket first = BindFreePort(), second = BindFreePort();
        port ??= ((IPEndPoint)first.LocalEndPoint!).Port;
        consolePort ??= ((IPEndPoint)second.LocalEndPoint!).Port;

        var broker = new BarnabasResource(name, DotNetHost(), builder.AppHostDirectory);
        builder.Services.AddKeyedSingleton<TemporaryData>(broker);
        string readiness = $"{name}_{BarnabasResource.ConsoleEndpointName}_{ReadinessCheck.Path}_200_check";
        builder.Services.AddHealthChecks().AddCheck(readiness, new ReadinessCheck(broker));

        // No proxy, because Kafka clients connect to the address that the broker advertises.
        return builder.AddResource(broker)
            .WithEndpoint(port, port, "tcp", BarnabasResource.PrimaryEndpointName, isProxied: false)
            .WithHttpEndpoint(consolePort, consolePort, BarnabasResource.ConsoleEndpointName, isProxied: false)
            .WithUrlForEndpoint(BarnabasResource.ConsoleEndpointName, static url => url.DisplayText = "Console")
            .WithHealthCheck(readiness)
            .WithArgs(context => AddArguments(broker, context))
            .ExcludeFromManifest();
    }

    /// <summary>
    /// Sets a key of the broker's configuration, by Kafka's name, such as <c>num.partitions</c>. With <c>log.dirs</c> the data survives the AppHost; a relative
    /// path starts in the AppHost's project directory. Settings appear on the broker's command line, so they must not be secrets.
    /// </summary>
    /// <exception cref="ArgumentException">The key is one of the listeners, which follow from the resource's endpoints.</exception>
    public static IResourceBuilder<BarnabasResource> WithSetting(this IResourceBuilder<BarnabasResource> builder, string key, string value)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(key);
        ArgumentNullException.ThrowIfNull(value);
        if (key is Listeners or AdvertisedListeners or HttpListener)
        {
            throw new ArgumentException($"{key} follows from the resource's endpoints. To choose the ports, pass them to AddBarnabas.", nameof(key));
        }

        builder.Resource.Settings[key] = value;
        return builder;
    }

    private static void AddArguments(BarnabasResource broker, CommandLineArgsCallbackContext context)
    {
        Dictionary<string, string> settings = new(broker.Settings)
        {
            [Listeners] = $"PLAINTEXT://localhost:{broker.PrimaryEndpoint.Port}",
            [HttpListener] = $"127.0.0.1:{broker.ConsoleEndpoint.Port}",
        };

        // Otherwise every new group waits three seconds for more members.
        settings.TryAdd("group.initial.rebalance.delay.ms", "0");
        if (!settings.ContainsKey("log.dirs") && !settings.ContainsKey("log.dir"))
        {
            settings["log.dirs"] = context.ExecutionContext.Services.GetRequiredKeyedService<TemporaryData>(broker).Path;

            // The data ends with the AppHost, so a flush would protect nothing.
            settings.TryAdd("barnabas.flush.before.ack", "false");
        }

        string[] arguments =
            [BrokerAssembly(), "server", "start", .. settings.SelectMany(static setting => (string[])["--override", $"{setting.Key}={setting.Value}"])];
        foreach (string argument in arguments)
        {
            context.Args.Add(argument);
        }
    }

    private static string BrokerAssembly()
    {
        string path = Path.Combine(AppContext.BaseDirectory, "barnabas-broker", "barnabas.dll");
        return File.Exists(path) ? path : throw new FileNotFoundException(
            $"{path} is missing. The package Barnabas.Aspire.Hosting copies it there during the build: reference it without excluding its build assets.", path);
    }

    /// <summary>The <c>dotnet</c> of the runtime that runs the AppHost, which need not be in the path.</summary>
    private static string DotNetHost()
    {
        string path = Path.GetFullPath(
            Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../..", OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet"));
        return File.Exists(path) ? path : "dotnet";
    }

    private static Socket BindFreePort()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }
}
